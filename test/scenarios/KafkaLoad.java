import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Produces numbered records and creates topics at a steady rate, until its input ends.
 *
 * <p>It prints "record N" and "topic NAME" for each acknowledgement, and "failed N" for a record that it gives up on. An input line
 * that starts with "read" is printed again with all stored records, and any other with the topics that have a leader.
 */
public class KafkaLoad {
    private static final String TOPIC = "load";
    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_ROUND = 20;
    private static final int ROUND_MS = 100;
    private static final int TOPIC_PAUSE_MS = 300;
    private static final int TIMEOUT_MS = 600_000;

    public static void main(String[] arguments) throws Exception {
        String brokers = arguments[0];
        Admin admin = Admin.create(Map.of("bootstrap.servers", brokers));
        // A broker that has registered may not be known to the controller yet.
        for (int attempt = 0; attempt < 200 && !create(admin, new NewTopic(TOPIC, PARTITIONS, (short) 3)); attempt++) {
            Thread.sleep(TOPIC_PAUSE_MS);
        }
        inBackground(() -> produce(brokers));
        inBackground(() -> createTopics(admin));
        System.out.println("started");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(line + " " + String.join(" ", line.startsWith("read") ? read(brokers) : topicsWithLeader(admin)));
        }
    }

    private static void inBackground(Callable<Void> work) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                work.call();
            } catch (Exception error) {
                error.printStackTrace();
                System.exit(1);
            }
        });
    }

    private static Void produce(String brokers) throws InterruptedException {
        Map<String, Object> settings = Map.of("bootstrap.servers", brokers, "acks", "all", "enable.idempotence", true,
            "linger.ms", 20, "delivery.timeout.ms", TIMEOUT_MS, "max.block.ms", TIMEOUT_MS);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int number = 1; ; number++) {
                String value = Integer.toString(number);
                producer.send(new ProducerRecord<>(TOPIC, number % PARTITIONS, null, value),
                    (stored, error) -> System.out.println(error == null ? "record " + value : "failed " + value + " " + error));
                if (number % RECORDS_PER_ROUND == 0) {
                    Thread.sleep(ROUND_MS);
                }
            }
        }
    }

    private static Void createTopics(Admin admin) throws InterruptedException {
        for (int number = 1; ; number++) {
            String name = "topic-" + number;
            if (create(admin, new NewTopic(name, 1, (short) 2))) {
                System.out.println("topic " + name);
            }
            Thread.sleep(TOPIC_PAUSE_MS);
        }
    }

    /** A failure leaves the outcome open: a broker that repeats a create after a lost connection finds its own topic. */
    private static boolean create(Admin admin, NewTopic topic) throws InterruptedException {
        try {
            admin.createTopics(List.of(topic)).all().get();
            return true;
        } catch (ExecutionException error) {
            System.err.println(topic.name() + " was not acknowledged: " + error.getCause());
            return false;
        }
    }

    private static List<String> read(String brokers) {
        Map<String, Object> settings = Map.of("bootstrap.servers", brokers, "default.api.timeout.ms", TIMEOUT_MS);
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS).mapToObj(each -> new TopicPartition(TOPIC, each)).toList();
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each))) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    private static List<String> topicsWithLeader(Admin admin) throws Exception {
        List<String> names = new ArrayList<>();
        for (var topic : admin.describeTopics(admin.listTopics().names().get()).topicNameValues().entrySet()) {
            try {
                if (topic.getValue().get().partitions().stream().allMatch(each -> each.leader() != null && !each.leader().isEmpty())) {
                    names.add(topic.getKey());
                }
            } catch (ExecutionException error) {
                System.err.println(topic.getKey() + " is not known to every broker yet: " + error.getCause());
            }
        }
        return names;
    }
}
