// Declares the flags for CLI11.
#include "cli/options/admin_flags.h"

#include <CLI/CLI.hpp>

#include "cli/options/parse_options.h"
#include "cli/options/service_options.h"

namespace stator::cli {

void add_admin_flags(CLI::App& verb, AdminFlags& flags) {
  const auto add = [&](const char* names, std::string& value, const char* help) {
    return verb.add_option(names, value, help)->take_last()->check(refuse_empty_value)->group(kServerOptionsHeading);
  };
  CLI::Option* data_dir = add("--data-dir", flags.data_dir, kDataDirOptionHelp);
  add("--admin", flags.url, "A node's admin port, or several separated by commas, as in http://127.0.0.1:8100");
  add("--endpoint,--endpoint-url", flags.endpoint, "A node's API port (AWS_ENDPOINT_URL_DYNAMODB, AWS_ENDPOINT_URL)")
      ->excludes(data_dir);
  add("--profile", flags.profile, "Profile in ~/.aws/config with the endpoint and the CA bundle (AWS_PROFILE)");
  add("--ca-bundle", flags.ca_file, "Certificate authorities to trust for https:// (AWS_CA_BUNDLE)");
  add("--admin-token-file", flags.token_file, "File with the token that the admin port asks for (STATOR_ADMIN_TOKEN_FILE)");
}

}  // namespace stator::cli
