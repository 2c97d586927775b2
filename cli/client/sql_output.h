// Items as people read them: a table as wide as the terminal, CSV for spreadsheets, or the API's JSON. Users' text stays text:
// control characters never reach a terminal, and no cell is a formula. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/server_names.h"
#include "model/attribute_value.h"
#include "server/output/terminal.h"

namespace stator::cli {

// As a statement has it: 'text', 1.5, {'k': [1, 2]}, <<'a'>>. A binary, which no statement can hold, is b'BASE64'.
std::string literal_of(const model::AttributeValue& value);
// Like it, but text without quotes.
std::string cell_of(const model::AttributeValue& value);

// The attributes of all items: `first` as they are given, then the others by name.
std::vector<std::string> columns_of(const std::vector<model::Item>& items, const std::vector<std::string>& first);

// `width`: columns of the terminal; 0: as many as it takes. Where not even narrow columns fit, an attribute a line.
std::string draw_table(const std::vector<std::string>& columns, const std::vector<std::vector<std::string>>& rows, size_t width);
// `expanded` chooses an attribute a line at any width, and cuts nothing off.
std::string draw_items(const std::vector<model::Item>& items, const std::vector<std::string>& first, size_t width,
                       bool expanded = false);

std::string csv_line(const std::vector<std::string>& cells);
// A cell that a spreadsheet would take for a formula gets an apostrophe before it; numbers are left as they are.
std::string csv_cell(const model::AttributeValue& value);

// In columns of a terminal. Characters that are not printed count nothing.
size_t display_width(std::string_view text);

}  // namespace stator::cli
