// The names that automatic healing uses in the cluster's configuration. See docs/operate/healing.md.
#pragma once
#include <string_view>

namespace moldau {

// Keys with this prefix can only be set as dynamic defaults of the cluster.
inline constexpr std::string_view kAutoHealPrefix = "auto.heal.";
inline constexpr std::string_view kAutoHealEnable = "auto.heal.enable";
inline constexpr std::string_view kAutoHealExcludedBrokers = "auto.heal.excluded.brokers";

// The broker resource whose configuration is the journal (controller/healing/journal.h).
inline constexpr std::string_view kHealingJournalResource = "-1";

}  // namespace moldau
