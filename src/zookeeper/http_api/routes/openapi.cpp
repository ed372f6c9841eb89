#include "zookeeper/http_api/routes/openapi.hpp"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <set>
#include <vector>

#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/answer_schemas.hpp"
#include "zookeeper/http_api/routes/route_table.hpp"

namespace quorate::http_api {
namespace {

constexpr std::string_view api_conventions =
    "The API of Quorate's web console, on the admin port. A request with a parameter that is unknown, repeated or "
    "without effect is refused. An integer or a flag may also be given as a string, and null counts as absent, except "
    "for dry_run. Keys that end in _ms are milliseconds, and points in time count from 1970. Later versions may add "
    "keys and values. See docs/http-api.md.";

void write_description(JsonWriter& json, std::string_view text) {
  if (!text.empty()) {
    json.field("description", text);
  }
}

// Writes one document, with only the schemas that it refers to.
class OpenApiWriter {
 public:
  std::string write(std::string_view server_version) {
    json_.field("openapi", "3.0.3").key("info").begin_object();
    json_.field("title", "Quorate").field("version", server_version).field("description", api_conventions).end();
    json_.key("paths").begin_object();
    std::string_view open_name;
    for (const ApiRoute& route : api_routes()) {  // Routes with the same name are adjacent.
      if (route.name != open_name) {
        if (!open_name.empty()) {
          json_.end();
        }
        json_.key(fmt::format("{}{}", api_prefix, route.name)).begin_object();
        open_name = route.name;
      }
      write_operation(route);
    }
    json_.end();
    json_.end();
    json_.key("components").begin_object();
    write_security_schemes();
    write_error_response();
    write_schemas();
    return json_.finish();
  }

 private:
  // Returns a name such as "postZnodeCreate".
  static std::string operation_id(const ApiRoute& route) {
    std::string id = route.is_post ? "post" : "get";
    for (const std::string_view word : split_nonempty(route.name.substr(0, route.name.find('.')), '/')) {
      id += upper(word.substr(0, 1)).append(word.substr(1));
    }
    return id;
  }

  static std::string describe(const ApiParameter& parameter) {
    std::string text(parameter.about);
    text += parameter.needed.empty() ? "" : fmt::format(" It needs {}.", parameter.needed);
    text += parameter.excluded.empty() ? "" : fmt::format(" It cannot be combined with {}.", parameter.excluded);
    return text;
  }

  void write_operation(const ApiRoute& route) {
    json_.key(route.is_post ? "post" : "get").begin_object();
    json_.field("operationId", operation_id(route))
        .field("tags", std::vector{route.group})
        .field("summary", route.summary);
    write_description(json_, route.details);
    if (route.is_post) {
      write_body(route);
    } else {
      write_query(route);
    }
    json_.key("security").begin_array();
    if (!route.is_post || route.access == Access::anyone) {
      json_.literal("{}");  // An empty requirement allows anonymous access.
    }
    for (const char* scheme : {"basic", "token", "scheme"}) {
      json_.literal(fmt::format(R"({{"{}": []}})", scheme));
    }
    json_.end();
    json_.key("responses").begin_object();
    json_.key("200").begin_object();
    json_.field("description", "Success.").key("content").begin_object();
    write_json_content(route.answer);
    json_.end();
    json_.end();
    json_.key("default").literal(R"({"$ref": "#/components/responses/Error"})");
    json_.end();
    json_.end();
  }

  void write_query(const ApiRoute& route) {
    json_.key("parameters").begin_array();
    for (const ApiParameter& parameter : route.parameters) {
      json_.begin_object();
      json_.field("name", parameter.name).field("in", "query").field("required", parameter.is_required);
      json_.field("description", describe(parameter)).key("schema").begin_object();
      write_parameter_type(parameter);
      json_.end();
      json_.end();
    }
    json_.end();
  }

  void write_body(const ApiRoute& route) {
    json_.key("requestBody").begin_object();
    json_.field("required", true);
    for (const char* level : {"content", "application/json", "schema"}) {
      json_.key(level).begin_object();
    }
    write_members(route.parameters);
    for (int level = 0; level < 4; ++level) {
      json_.end();
    }
  }

  void write_members(const ApiParameters& parameters) {
    json_.field("type", "object").field("additionalProperties", false).key("properties").begin_object();
    std::vector<std::string_view> required;
    for (const ApiParameter& parameter : parameters) {
      json_.key(parameter.name).begin_object();
      write_parameter_type(parameter);
      json_.field("description", describe(parameter)).end();
      if (parameter.is_required) {
        required.push_back(parameter.name);
      }
    }
    json_.end();
    write_required(required);
  }

  void write_parameter_type(const ApiParameter& parameter) {
    if (parameter.members != nullptr) {
      json_.field("type", "array")
          .field("minItems", 1)
          .field("maxItems", ApiParameter::items_max)
          .key("items")
          .begin_object();
      write_members(*parameter.members);
      json_.end();
      return;
    }
    const bool is_string = parameter.kind == ApiParameter::Kind::text || parameter.is_id;
    json_.field("type", is_string ? "string" : parameter.kind == ApiParameter::Kind::flag ? "boolean" : "integer");
    if (parameter.is_id) {
      json_.field("pattern", "^(0x[0-9a-fA-F]{1,16}|-?[0-9]+)$");
    } else if (parameter.kind == ApiParameter::Kind::integer) {
      json_.field("format", "int64").field("minimum", parameter.min);
      if (parameter.max != INT64_MAX) {
        json_.field("maximum", parameter.max);
      }
    } else if (!parameter.choices.empty()) {
      json_.field("enum", split_nonempty(parameter.choices, ' '));
    }
    if (!parameter.fallback.empty()) {
      if (is_string) {
        json_.key("default").value(parameter.fallback);
      } else {
        json_.key("default").literal(parameter.fallback);
      }
    }
  }

  void write_json_content(std::string_view schema) {
    json_.key("application/json").begin_object();
    json_.key("schema").begin_object();
    write_reference(schema);
    json_.end();
    json_.end();
  }

  void write_required(const std::vector<std::string_view>& names) {
    if (!names.empty()) {
      json_.field("required", names);
    }
  }

  // This function and the next two add keys to the JSON object that is currently open.
  void write_reference(std::string_view schema) {
    json_.field("$ref", fmt::format("#/components/schemas/{}", schema));
    used_.insert(schema);
  }

  void write_object(const AnswerSchema& schema) {
    json_.field("type", "object").key("properties").begin_object();
    std::vector<std::string_view> required;
    for (const AnswerKey& key : schema.keys) {
      write_key(key);
      if (!key.is_optional) {
        required.push_back(key.name);
      }
    }
    json_.end();
    write_required(required);
  }

  // OpenAPI allows no keys beside $ref, so an object that may be null or has a description is written inline.
  void write_type(std::string_view type, bool may_be_null, bool is_alone) {
    if (const auto schema = std::ranges::find(schemas_, type, &AnswerSchema::name); schema != schemas_.end()) {
      if (is_alone) {
        write_reference(type);
      } else {
        write_object(*schema);
      }
    } else if (type.contains('|')) {
      json_.field("type", "string").key("enum").begin_array();
      for (const std::string_view value : split_nonempty(type, '|')) {
        json_.value(value);
      }
      if (may_be_null) {
        json_.value(nullptr);
      }
      json_.end();
    } else if (type == "hex" || type == "decimal") {
      json_.field("type", "string").field("pattern", type == "hex" ? "^0x[0-9a-f]+$" : "^[0-9]+$");
    } else if (type == "integer") {
      json_.field("type", type).field("format", "int64");
    } else {
      json_.field("type", type);
    }
  }

  void write_key(const AnswerKey& key) {
    json_.key(key.name).begin_object();
    write_description(json_, key.about);
    if (key.may_be_null) {
      json_.field("nullable", true);
    }
    if (key.is_array) {
      json_.field("type", "array").key("items").begin_object();
      write_type(key.type, /*may_be_null=*/false, /*is_alone=*/true);
      json_.end();
    } else {
      write_type(key.type, key.may_be_null, /*is_alone=*/!key.may_be_null && key.about.empty());
    }
    json_.end();
  }

  // Goes through the schemas in reverse, because writing one can mark earlier ones as used.
  void write_schemas() {
    json_.key("schemas").begin_object();
    for (auto schema = schemas_.rbegin(); schema != schemas_.rend(); ++schema) {
      if (used_.contains(schema->name)) {
        json_.key(schema->name).begin_object();
        write_object(*schema);
        json_.end();
      }
    }
    json_.end();
  }

  void write_error_response() {
    json_.key("responses").begin_object();
    json_.key("Error").begin_object();
    json_.field("description",
                "An error, with a status from 400 to 504. A request beyond the limits of the admin port is answered in "
                "plain text.");
    json_.key("content").begin_object();
    write_json_content("Error");
    json_.key("text/plain").literal(R"({"schema": {"type": "string"}})");
    json_.end();
    json_.end();
    json_.end();
  }

  void write_security_schemes() {
    json_.key("securitySchemes").begin_object();
    json_.key("basic").begin_object();
    json_.field("type", "http").field("scheme", "basic");
    json_.field("description", "A digest or SASL user. It is ignored in a request from a browser.").end();
    json_.key("token").begin_object();
    json_.field("type", "http").field("scheme", "bearer").field("description", "The token of POST login.").end();
    json_.key("scheme").begin_object();
    json_.field("type", "apiKey").field("in", "header").field("name", "Authorization");
    json_.field("description", "digest USER:PASSWORD, sasl USER:PASSWORD, x509, or ticket HANDLE.").end();
    json_.end();
  }

  const std::vector<AnswerSchema> schemas_ = answer_schemas();
  JsonWriter json_{JsonStyle::indented};
  std::set<std::string_view> used_;
};

}  // namespace

std::string openapi_document(std::string_view server_version) {
  return OpenApiWriter().write(server_version);
}

}  // namespace quorate::http_api
