#include "cli/schemas/schema_options.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/schemas/registry_choice.h"
#include "client/registry/built_in.h"
#include "client/registry/records/record_serde.h"

namespace moldau::cli {
namespace {

// An unset shell variable must not turn encoding off.
std::string refuse_empty_name(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

void add_schema_sources(CLI::App& app, SchemaOptions& options) {
  add_registry_option(app, options.registry_url);
  app.add_option("--proto", options.protos, "a .proto file, or a directory of them; may be repeated")
      ->type_name("PATH")
      ->allow_extra_args(false);
  app.add_option("--proto-path", options.import_dirs,
                 "a directory for the imports of --proto; may be repeated")
      ->type_name("DIR")
      ->allow_extra_args(false)
      ->needs("--proto");
}

CLI::Option* add_message_option(CLI::App& app, const std::string& part, registry::SchemaChoice& choice,
                                std::string_view where) {
  return app
      .add_option("--" + part + "-message", choice.message,
                  fmt::format("the Protobuf message of each {}, {}", part, where))
      ->type_name("NAME")
      ->check(refuse_empty_name);
}

CLI::Option* add_format_option(CLI::App& app, const std::string& part, registry::SchemaChoice& choice,
                               registry::PartFormat first, const std::string& help) {
  const auto names = std::span(registry::kPartFormats).subspan(static_cast<size_t>(first));
  return app
      .add_option_function<std::string>(
          "--" + part + "-format",
          [&choice](const std::string& name) { choice.format = *registry::parse_part_format(name); }, help)
      ->check(CLI::IsMember(std::vector<std::string>(names.begin(), names.end())))
      ->excludes("--" + part + "-message");
}

void add_schema_choice(CLI::App& app, const std::string& part, registry::SchemaChoice& choice) {
  const std::string encode = "encode each " + part + " from JSON, with ";
  const CLI::Validator positive = CLI::Range(1, INT32_MAX).description("");
  CLI::Option* subject =
      app.add_option("--" + part + "-subject", choice.subject, encode + "this subject's schema")
          ->check(refuse_empty_name);
  app.add_option_function<int32_t>(
         "--" + part + "-version", [&choice](int32_t version) { choice.version = version; },
         "the subject's version; default: the latest")
      ->check(positive)
      ->needs(subject);
  app.add_option_function<int32_t>(
         "--" + part + "-schema-id", [&choice](int32_t id) { choice.id = id; },
         encode + "the schema that has this id")
      ->check(positive)
      ->excludes(subject);
  add_message_option(app, part, choice, "in the registry's schema (default: its first) or else in --proto");
  add_format_option(app, part, choice, registry::PartFormat::kInt32,
                    "write each " + part + " as such a big-endian number")
      ->excludes(subject)
      ->excludes("--" + part + "-schema-id");
}

Result<std::shared_ptr<registry::Serde>> open_command_serde(const SchemaEnvironment& environment,
                                                            client::Cluster& cluster,
                                                            const SchemaOptions& options) {
  TRY_ASSIGN(RegistryChoice chosen, choose_registry(environment, cluster, options.registry_url));
  std::vector<std::string> warnings;
  TRY_ASSIGN(auto protos, registry::LocalProtos::scan(options.protos, options.import_dirs, warnings));
  for (const std::string& warning : warnings) environment.warn(warning);
  return registry::open_serde(std::move(chosen.settings), std::move(chosen.connect), std::move(protos));
}

std::unexpected<Error> message_is_missing(const std::vector<std::string>& known) {
  return invalid_request(fmt::format("--proto needs --value-message or --key-message{}",
                                     known.empty() ? "" : ", such as " + known.front()));
}

}  // namespace

void add_registry_option(CLI::App& app, std::string& url) {
  app.add_option("--schema-registry", url,
                 "an external schema registry; default: that of the context or of --command-config, or else "
                 "the built-in one")
      ->type_name("URL")
      ->check(refuse_empty_name);
}

Result<RegistryChoice> choose_registry(const SchemaEnvironment& environment, client::Cluster& cluster,
                                       const std::string& url) {
  TRY(registry::parse_registry_urls("--schema-registry", url));
  TRY_ASSIGN(auto properties, environment.client_properties());
  TRY_ASSIGN(auto settings, registry::read_client_settings(std::move(properties),
                                                           url.empty() ? environment.registry_url : url));
  if (settings.urls.empty())
    return RegistryChoice{registry::settings_of_built_in(cluster), registry::connect_through(cluster)};
  return RegistryChoice{std::move(settings), registry::open_connection};
}

void add_decoding_options(CLI::App& app, SchemaOptions& options) {
  add_schema_sources(app, options);
  add_message_option(app, "key", options.key, "as in shop.Order")->needs("--proto");
  add_message_option(app, "value", options.value, "as in shop.Order")->needs("--proto");
  add_format_option(app, "key", options.key, {},
                    "decode each key by its schema id, not at all, or as a big-endian number");
  add_format_option(app, "value", options.value, {}, "the same for each value");
}

void add_encoding_options(CLI::App& app, SchemaOptions& options) {
  add_schema_sources(app, options);
  add_schema_choice(app, "key", options.key);
  add_schema_choice(app, "value", options.value);
}

Result<OpenSchemas> open_schemas(const SchemaEnvironment& environment, client::Cluster& cluster,
                                 const SchemaOptions& options) {
  auto serde = open_command_serde(environment, cluster, options);
  if (!serde) return invalid_request(serde.error().message);
  OpenSchemas schemas{*std::move(serde), options.key, options.value};
  if (!options.protos.empty() && options.key.message.empty() && options.value.message.empty())
    return message_is_missing(schemas.serde->local_messages());
  for (registry::SchemaChoice* choice : {&schemas.key, &schemas.value}) {
    if (!choice->is_set()) continue;
    TRY_ASSIGN(*choice, schemas.serde->resolve(*choice));
  }
  return schemas;
}

}  // namespace moldau::cli
