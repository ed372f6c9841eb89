#include "replicated_log/formats/server_line.hpp"

#include <vector>

#include "support/base/text.hpp"

namespace quorate::formats {

namespace {

std::vector<std::string_view> split_outside_brackets(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  std::size_t depth = 0;
  std::size_t start = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '[') {
      ++depth;
    } else if (text[at] == ']' && depth > 0) {
      --depth;
    } else if (text[at] == separator && depth == 0) {
      parts.push_back(text.substr(start, at - start));
      start = at + 1;
    }
  }
  parts.push_back(text.substr(start));
  return parts;
}

std::unexpected<Error> malformed(std::string_view what) {
  return failure(ErrorCode::invalid,
                 std::string(what) + "; the form is host:quorumPort:electionPort[:role][;[clientHost:]clientPort]");
}

Result<void> parse_address(std::string_view text, ServerLine& line) {
  const bool is_first = line.addresses.empty();
  const std::vector<std::string_view> parts = split_outside_brackets(trimmed(text, " "), ':');
  if (parts.size() < 3 || parts.size() > 4 || parts[0].empty()) {
    return malformed("\"" + std::string(text) + "\" is not a server address");
  }
  const auto quorum = parse_number<std::uint16_t>(parts[1]);
  const auto election = parse_number<std::uint16_t>(parts[2]);
  if (!quorum || !election) {
    return malformed("\"" + std::string(quorum ? parts[2] : parts[1]) + "\" is not a port");
  }
  if (*quorum == *election) {
    return malformed("quorum port and election port are both " + std::to_string(*quorum) + " and must differ");
  }
  bool observer = false;
  if (parts.size() == 4) {
    const std::string role = lower(parts[3]);
    if (role != "participant" && role != "observer") {
      return malformed("\"" + std::string(parts[3]) + "\" is not a role: participant or observer");
    }
    observer = role == "observer";
  }
  if (!is_first && observer != line.observer) {
    return malformed("the addresses of one server have different roles");
  }
  line.observer = observer;
  line.addresses.push_back(
      ServerAddress{.host = without_brackets(parts[0]), .quorum_port = *quorum, .election_port = *election});
  return {};
}

Result<void> parse_client(std::string_view text, ServerLine& line) {
  const std::vector<std::string_view> parts = split_outside_brackets(trimmed(text, " "), ':');
  const auto port = parse_number<std::uint16_t>(parts.back());
  if (parts.size() > 2 || !port) {
    return malformed("\"" + std::string(text) + "\" is not a client port");
  }
  line.has_client = true;
  line.client_port = *port;
  if (parts.size() == 2) {
    line.client_host = without_brackets(parts[0]);
  }
  return {};
}

}  // namespace

std::string without_brackets(std::string_view host) {
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return std::string(host);
}

bool is_wildcard(std::string_view host) {
  return host == "0.0.0.0" || host == "::";
}

Result<ServerLine> parse_server_line(std::string_view key, std::string_view value) {
  ServerLine line;
  const auto id = parse_number<std::uint64_t>(key.substr(key.rfind('.') + 1));
  if (!id) {
    return malformed("\"" + std::string(key) + "\" does not end in a number");
  }
  line.id = *id;
  const std::vector<std::string_view> parts = split_outside_brackets(value, ';');
  if (parts.size() > 3) {
    return malformed("too many ports: only a client port and a secure client port are allowed");
  }
  for (const std::string_view address : split_outside_brackets(parts[0], '|')) {
    if (Result<void> parsed = parse_address(address, line); !parsed) {
      return std::unexpected(parsed.error());
    }
  }
  if (parts.size() > 1 && !parts[1].empty()) {
    if (Result<void> parsed = parse_client(parts[1], line); !parsed) {
      return std::unexpected(parsed.error());
    }
  }
  return line;
}

Result<ServerLine> parse_server_line(std::string_view line) {
  const std::size_t equals = line.find('=');
  return equals == std::string::npos
             ? failure(ErrorCode::invalid, "expected server.N=host:port:port[:observer];clientPort")
             : parse_server_line(line.substr(0, equals), line.substr(equals + 1));
}

const std::string& host_for_clients(const ServerLine& line) {
  return is_wildcard(line.client_host) ? line.addresses.front().host : line.client_host;
}

std::string canonical_value(const ServerLine& line) {
  std::string text;
  for (const ServerAddress& address : line.addresses) {
    text += (text.empty() ? "" : "|") + with_brackets(address.host) + ":" + std::to_string(address.quorum_port) + ":" +
            std::to_string(address.election_port) + (line.observer ? ":observer" : ":participant");
  }
  if (line.has_client) {
    text += ";" + host_and_port(line.client_host, line.client_port);
  }
  return text;
}

}  // namespace quorate::formats
