#include "telemetry/otlp.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <protozero/pbf_reader.hpp>

#include "base/escape.h"
#include "record/decompressor.h"

namespace moldau::telemetry {
namespace {

using Proto = protozero::pbf_reader;

// As in every protobuf decoder, a field with an unexpected wire type is skipped like an unknown one.
constexpr uint32_t sized(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::length_delimited);
}
constexpr uint32_t varint(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::varint);
}
constexpr uint32_t fixed64(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::fixed64);
}

// The fields of opentelemetry/proto/{metrics,common,resource}/v1, one message a line.
constexpr uint32_t kResourceMetrics = sized(1);
constexpr uint32_t kResource = sized(1), kScopeMetrics = sized(2);
constexpr uint32_t kResourceAttributes = sized(1);
constexpr uint32_t kMetrics = sized(2);
constexpr uint32_t kMetricName = sized(1), kGauge = sized(5), kSum = sized(7), kHistogram = sized(9),
                   kExponentialHistogram = sized(10), kSummary = sized(11);
constexpr uint32_t kDataPoints = sized(1), kTemporality = varint(2), kIsMonotonic = varint(3);
constexpr uint32_t kAsDouble = fixed64(4), kAsInt = fixed64(6), kPointAttributes = sized(7);
constexpr uint32_t kAttributeKey = sized(1), kAttributeValue = sized(2);
constexpr uint32_t kStringValue = sized(1), kBoolValue = varint(2), kIntValue = varint(3),
                   kDoubleValue = fixed64(4);
constexpr uint64_t kDeltaTemporality = 1;

// Calls `read`, which consumes the value, for each occurrence of a field.
void for_each_field(Proto message, uint32_t field, const auto& read) {
  while (message.next()) {
    if (message.tag_and_type() == field)
      read(message);
    else
      message.skip();
  }
}

void for_each_message(Proto parent, uint32_t field, const auto& visit) {
  for_each_field(parent, field, [&](Proto& at) { visit(at.get_message()); });
}

// A longer text is cut, but still exceeds the limit of a series.
std::string_view take_text(Proto& at) {
  const protozero::data_view view = at.get_view();
  return std::string_view(view.data(), view.size()).substr(0, 2 * kMaxSeriesBytes);
}

std::string_view text_field(Proto message, uint32_t field) {
  std::string_view text;
  for_each_field(message, field, [&](Proto& at) { text = take_text(at); });
  return text;
}

uint64_t number_field(Proto message, uint32_t field) {
  uint64_t number = 0;
  for_each_field(message, field, [&](Proto& at) { number = at.get_uint64(); });
  return number;
}

std::string identifier(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) c = '_';
  return out;
}

// Empty for arrays, maps and bytes.
std::string scalar_text(Proto value) {
  std::string text;
  while (value.next()) {
    switch (value.tag_and_type()) {
      case kStringValue: text = escape_controls(take_text(value)); break;
      case kBoolValue: text = value.get_uint64() != 0 ? "true" : "false"; break;
      case kIntValue: text = fmt::to_string(value.get_int64()); break;
      case kDoubleValue: text = fmt::to_string(value.get_double()); break;
      default: value.skip();
    }
  }
  return text;
}

// Stops growing once it exceeds a limit. The first attribute of a name counts.
struct LabelSet {
  std::map<std::string, std::string> values;
  size_t bytes = 0;

  bool fits(size_t name_bytes = 0) const {
    return values.size() <= kMaxSeriesLabels && bytes + name_bytes <= kMaxSeriesBytes;
  }

  void add(const std::string& name, const std::string& value) {
    if (fits() && values.try_emplace(name, value).second) bytes += name.size() + value.size();
  }

  void read(Proto attribute) {
    std::string name = identifier(text_field(attribute, kAttributeKey)), value;
    for_each_message(attribute, kAttributeValue, [&](Proto any) { value = scalar_text(any); });
    // For Prometheus, an empty label is no label.
    if (name.empty() || value.empty() || name == kClientIdLabel || name == kInstanceLabel) return;
    if (!absl::ascii_isalpha(static_cast<unsigned char>(name.front()))) name.insert(0, "key_");
    add(name, value);
  }
};

class MetricsReader {
 public:
  PushedMetrics read(std::string_view data) {
    for_each_message(Proto(data.data(), data.size()), kResourceMetrics,
                     [this](Proto metrics) { read_resource(metrics); });
    return std::move(out_);
  }

 private:
  void read_resource(Proto metrics) {
    resource_ = {};
    for_each_message(metrics, kResource, [this](Proto resource) {
      for_each_message(resource, kResourceAttributes, [this](Proto attribute) { resource_.read(attribute); });
    });
    for_each_message(metrics, kScopeMetrics, [this](Proto scope) {
      for_each_message(scope, kMetrics, [this](Proto metric) { read_metric(metric); });
    });
  }

  void read_metric(Proto metric) {
    constexpr std::string_view kStandardPrefix = "org.apache.kafka.";
    std::string_view given = text_field(metric, kMetricName);
    if (given.starts_with(kStandardPrefix)) given.remove_prefix(kStandardPrefix.size());
    const std::string name = std::string(kSeriesPrefix) + identifier(given);
    const std::string counter = name.ends_with("_total") ? name : name + "_total";
    while (metric.next()) {
      switch (metric.tag_and_type()) {
        case kGauge: read_points(metric.get_message(), name, {}); break;
        case kSum: {
          const Proto sum = metric.get_message();
          read_points(sum, number_field(sum, kIsMonotonic) != 0 ? counter : name,
                      {.is_delta = number_field(sum, kTemporality) == kDeltaTemporality});
          break;
        }
        case kHistogram:
        case kExponentialHistogram:
        case kSummary:
          for_each_message(metric.get_message(), kDataPoints, [this](Proto) { ++out_.dropped; });
          break;
        default: metric.skip();
      }
    }
  }

  void read_points(Proto points, const std::string& name, Point kind) {
    for_each_message(points, kDataPoints, [&](Proto point) {
      if (!add_point(point, name, kind)) ++out_.dropped;
    });
  }

  bool add_point(Proto point, const std::string& name, Point kind) {
    LabelSet labels;
    std::optional<double> value;
    while (point.next()) {
      switch (point.tag_and_type()) {
        case kAsDouble: value = point.get_double(); break;
        case kAsInt: value = static_cast<double>(point.get_sfixed64()); break;
        case kPointAttributes: labels.read(point.get_message()); break;
        default: point.skip();
      }
    }
    // A sum would never recover from a NaN.
    if (!value || (kind.is_delta && !std::isfinite(*value))) return false;
    if (!resource_.fits()) return false;
    for (const auto& [key, text] : resource_.values) labels.add(key, text);
    if (!labels.fits(name.size())) return false;
    const auto [added, is_new] = out_.points.try_emplace(
        SeriesKey{name, {labels.values.begin(), labels.values.end()}}, Point{*value, kind.is_delta});
    if (!is_new) return false;
    by_worth_[worth_of(name, labels)].push_back(added);
    if (out_.points.size() <= kMaxClientSeries) return true;
    auto& least = *std::ranges::find_if(by_worth_, [](const auto& series) { return !series.empty(); });
    out_.points.erase(least.back());
    least.pop_back();
    return false;
  }

  // The series of many partitions must not displace the client's totals, or the partitions' lags.
  static size_t worth_of(const std::string& name, const LabelSet& labels) {
    if (labels.values.contains("partition")) return name.ends_with("_records_lag") ? 1 : 0;
    return labels.values.contains("topic") ? 1 : 2;
  }

  std::array<std::vector<decltype(PushedMetrics::points)::iterator>, 3> by_worth_;
  LabelSet resource_;
  PushedMetrics out_;
};

}  // namespace

Result<PushedMetrics> decode_metrics(Codec codec, Bytes payload, size_t max_bytes) {
  const Result<std::string> data = Decompressor().whole(codec, payload, max_bytes);
  if (!data)
    return fail(data.error().code == ErrorCode::kInvalidRecord ? ErrorCode::kTelemetryTooLarge
                                                               : ErrorCode::kInvalidRecord,
                data.error().message);
  try {
    return MetricsReader().read(*data);
  } catch (const protozero::exception& error) {
    return fail(ErrorCode::kInvalidRecord, fmt::format("it is not an OTLP message ({})", error.what()));
  }
}

}  // namespace moldau::telemetry
