// The name of a mark, an empty file in a log's directory: <number in 20 digits>.<field>-<field>...<suffix>. Pure.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace moldau {

std::string mark_file_name(int64_t number, std::initializer_list<int64_t> fields, std::string_view suffix);
bool parse_mark_fields(std::string_view name, std::initializer_list<int64_t*> fields);

}  // namespace moldau
