#include "base/metrics/prometheus_text.h"

#include <charconv>
#include <cmath>

#include "base/escape.h"
#include "base/utf8.h"

#include "base/metrics/histogram.h"

namespace moldau::metrics {
namespace {

template <class T>
void append_number(std::string& out, T v) {
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, v);
  out.append(text, end.ptr);
}

void append_escaped(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == '\n') {
      out += "\\n";
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
}

}  // namespace

std::string as_utf8_label(std::string_view value) {
  return is_utf8(value) ? std::string(value) : escape_controls(value);
}

void PrometheusText::family(std::string_view name, std::string_view type, std::string_view help) {
  name_ = name;
  ((out_ += "# HELP ") += name) += ' ';
  (out_ += help) += '\n';
  ((out_ += "# TYPE ") += name) += ' ';
  (out_ += type) += '\n';
}

void PrometheusText::sample_of(std::string_view labels, int64_t value) {
  ((out_ += name_) += labels) += ' ';
  append_number(out_, value);
  out_ += '\n';
}

PrometheusText::Sample PrometheusText::sample(std::string_view suffix) {
  (out_ += name_) += suffix;
  return Sample(out_);
}

PrometheusText::Sample& PrometheusText::Sample::label(std::string_view name, std::string_view value) {
  out_ += any_ ? ',' : '{';
  any_ = true;
  (out_ += name) += "=\"";
  append_escaped(out_, as_utf8_label(value));
  out_ += '"';
  return *this;
}

PrometheusText::Sample& PrometheusText::Sample::label(std::string_view name, int64_t value) {
  out_ += any_ ? ',' : '{';
  any_ = true;
  (out_ += name) += "=\"";
  append_number(out_, value);
  out_ += '"';
  return *this;
}

void PrometheusText::Sample::end_labels() {
  if (any_) out_ += '}';
  out_ += ' ';
}

void PrometheusText::Sample::value(uint64_t v) {
  end_labels();
  append_number(out_, v);
  out_ += '\n';
}

void PrometheusText::Sample::value(int64_t v) {
  end_labels();
  append_number(out_, v);
  out_ += '\n';
}

void PrometheusText::Sample::value(double v) {
  end_labels();
  if (std::isnan(v))
    out_ += "NaN";
  else if (std::isinf(v))
    out_ += v > 0 ? "+Inf" : "-Inf";
  else
    append_number(out_, v);
  out_ += '\n';
}

void PrometheusText::durations(const Histogram& histogram, Labels labels) {
  constexpr std::pair<uint64_t, std::string_view> kBuckets[] = {
      {500, "0.0005"},   {1'000, "0.001"},   {2'500, "0.0025"}, {5'000, "0.005"},  {10'000, "0.01"},
      {25'000, "0.025"}, {50'000, "0.05"},   {100'000, "0.1"},  {250'000, "0.25"}, {500'000, "0.5"},
      {1'000'000, "1"},  {2'500'000, "2.5"}, {5'000'000, "5"},  {10'000'000, "10"}};
  const auto labelled = [&](std::string_view suffix) {
    Sample begun = sample(suffix);
    for (const auto& [name, value] : labels) begun.label(name, value);
    return begun;
  };
  for (const auto& [end_us, text] : kBuckets)
    labelled("_bucket").label("le", text).value(histogram.count_up_to(end_us));
  labelled("_bucket").label("le", "+Inf").value(histogram.count());
  labelled("_sum").value(static_cast<double>(histogram.sum_us()) * 1e-6);
  labelled("_count").value(histogram.count());
}

}  // namespace moldau::metrics
