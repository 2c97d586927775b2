// BulkLines: the records of a bulk put's input, each as the JSON of a line. Unlike an import it guesses nothing, because a record
// is known by its number. Memory does not grow with the file. Pure; one thread at a time.
#pragma once

#include <memory>
#include <string>

#include "api/imports/input.h"
#include "api/imports/node.h"

namespace stator::imports {

class BulkLines {
 public:
  virtual ~BulkLines() = default;
  // Returns false at the end. A problem stands for one record; after one of line 0, nothing more can be read.
  virtual Result<bool> next(std::string& line) = 0;
};

// `text`: UTF-8. Ion is a sequence of structs. So is JSON `as_values`; otherwise it has a record on each line that is not blank.
std::unique_ptr<BulkLines> open_bulk_lines(std::unique_ptr<Input> text, Syntax syntax, bool as_values);

}  // namespace stator::imports
