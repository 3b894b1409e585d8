// OTLP payloads for tests and for the fuzzer's seeds.
#pragma once
#include <protozero/pbf_writer.hpp>

#include "record/compressor.h"
#include "telemetry/otlp.h"

namespace moldau::telemetry::testing {

using Attributes = std::vector<std::pair<std::string, std::string>>;
enum class Shape { kGauge, kDelta, kCumulative, kHistogram };

inline std::string nested(uint32_t field, const std::string& content) {
  std::string out;
  protozero::pbf_writer(out).add_string(field, content);
  return out;
}

inline std::string attribute_fields(uint32_t field, const Attributes& attributes) {
  std::string out;
  for (const auto& [key, value] : attributes)
    out += nested(field, nested(1, key) + nested(2, nested(1, value)));
  return out;
}

// One data point. Payloads can be concatenated.
inline std::string payload(const std::string& name, Shape shape, double value,
                           const Attributes& attributes = {}, const Attributes& resource = {}) {
  std::string point = attribute_fields(7, attributes);
  protozero::pbf_writer(point).add_double(4, value);
  std::string data = nested(1, point);
  uint32_t field = shape == Shape::kGauge ? 5 : 9;
  if (shape == Shape::kDelta || shape == Shape::kCumulative) {
    field = 7;
    protozero::pbf_writer sum(data);
    sum.add_enum(2, shape == Shape::kDelta ? 1 : 2);
    sum.add_bool(3, true);
  }
  // The name and the resource come last, which protobuf allows.
  return nested(1, nested(2, nested(2, nested(field, data) + nested(1, name))) +
                       nested(1, attribute_fields(1, resource)));
}

inline std::string compressed(Codec codec, const std::string& data) {
  std::string out;
  Compressor compressor;
  compressor.open(codec, std::nullopt, out);
  compressor.write(as_bytes(data));
  compressor.finish();
  return out;
}

}  // namespace moldau::telemetry::testing
