// Prepares the values of --filter, and finds conditions in them that no record of a stream can meet. Pure.
#pragma once

#include <string>
#include <vector>

namespace stator::cli {

// Replaces each FilterCriteria of AWS Lambda, {"Filters": [{"Pattern": "..."}]}, by its patterns.
std::vector<std::string> unwrap_filter_criteria(const std::vector<std::string>& filters);

// Describes the first field of the pattern that records do not have. Empty if there is none, or if the pattern is not JSON.
std::string find_filter_mistake(const std::string& pattern);

}  // namespace stator::cli
