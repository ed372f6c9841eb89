import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import javax.net.ssl.SSLSocket;
import org.apache.zookeeper.common.QuorumX509Util;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.auth.ProviderRegistry;
import org.apache.zookeeper.server.auth.X509AuthenticationProvider;

/**
 * ZooKeeper and keytool in one JVM, for certificate_rules.py. It reads commands with tabs between the words, and
 * answers each with one line:
 *
 * <pre>
 * keytool ARGUMENT...
 * serve PORT KEY=VALUE...        replaces the server with one that has these settings and a secure port
 * dial HOST PORT KEY=VALUE...    connects as a peer does, sends ruok, and answers "imok" or "refused" with a reason
 * </pre>
 */
public class TlsOracle {
    private static ServerCnxnFactory factory;

    public static void main(String[] arguments) throws Exception {
        // ZooKeeper's threads would keep the JVM alive, and the test waiting for an answer.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        PrintStream answers = System.out;
        System.setOut(System.err);
        System.setProperty("zookeeper.4lw.commands.whitelist", "*");
        System.setProperty("zookeeper.forceSync", "no");
        System.setProperty("zookeeper.serverCnxnFactory", NettyServerCnxnFactory.class.getName());
        System.setProperty("zookeeper.authProvider.x509", X509AuthenticationProvider.class.getName());
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = commands.readLine()) != null; ) {
            String[] words = line.split("\t", -1);
            answers.println(switch (words[0]) {
                case "keytool" -> keytool(Arrays.copyOfRange(words, 1, words.length));
                case "serve" -> serve(words);
                default -> dial(words);
            });
        }
        System.exit(0);
    }

    private static String keytool(String[] words) throws Exception {
        Class.forName("sun.security.tools.keytool.Main").getMethod("main", String[].class).invoke(null, (Object) words);
        return "done";
    }

    private static void configure(String prefix, String[] words, int first) {
        System.getProperties().keySet().removeIf(key -> key.toString().startsWith(prefix));
        for (int at = first; at < words.length; at++) {
            String[] pair = words[at].split("=", 2);
            System.setProperty("zookeeper." + pair[0], pair[1]);
        }
    }

    private static String serve(String[] words) throws Exception {
        if (factory != null) {
            factory.shutdown();
        }
        configure("zookeeper.ssl.", words, 2);
        ProviderRegistry.reset();
        File data = Files.createTempDirectory(Path.of("."), "data").toFile();
        factory = ServerCnxnFactory.createFactory();
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", Integer.parseInt(words[1]));
        waitUntilFree(address);
        factory.configure(address, 0, -1, true);
        factory.startup(new ZooKeeperServer(data, data, 2000));
        return "done";
    }

    /** Netty may close the previous server's listener some time after shutdown() has returned. */
    private static void waitUntilFree(InetSocketAddress address) throws Exception {
        for (int attempt = 0; ; attempt++) {
            try (ServerSocket probe = new ServerSocket()) {
                probe.setReuseAddress(true);
                probe.bind(address);
                return;
            } catch (BindException taken) {
                if (attempt == 3000) {
                    throw taken;
                }
                Thread.sleep(10);
            }
        }
    }

    private static String dial(String[] words) throws Exception {
        configure("zookeeper.ssl.quorum.", words, 3);
        try (QuorumX509Util tls = new QuorumX509Util(); SSLSocket socket = tls.createSSLSocket()) {
            socket.connect(new InetSocketAddress(words[1], Integer.parseInt(words[2])));
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write("ruok".getBytes());
            return new String(socket.getInputStream().readNBytes(4)).equals("imok") ? "imok" : "refused";
        } catch (IOException refusal) {
            return "refused: " + refusal;
        }
    }
}
