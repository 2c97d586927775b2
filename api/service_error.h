// How the service refuses a request, for the clients that the commands have. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/error_cause.h"

namespace stator::api {

struct ServiceError {
  std::string type;  // "ResourceNotFoundException"; empty: there was no answer
  std::string message;
  ErrorCause cause = ErrorCause::kOther;
  std::vector<std::string> cancellation_codes = {};  // one for each action of a cancelled transaction, such as "None"
  int status = 0;                                    // of HTTP; 0 if there was no response
};

// What the body of a refusal says; what it lacks is empty. Nothing: it is no JSON.
std::optional<ServiceError> read_service_error(const std::string& body);

}  // namespace stator::api
