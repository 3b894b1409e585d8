// A violation that a ledger has found.
#pragma once
#include <string>

namespace moldau::sim {

struct LedgerFault {
  std::string rule;
  std::string text;
};

}  // namespace moldau::sim
