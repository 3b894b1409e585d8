// Histories as text, one event a line. Values are letters (a is 1) or numbers (=27), clients are names.
//
//   P send#1 a,b [/1] [acks=1] [plain] [txn=1]      C poll#2 @0 [/1] [epoch=1] [rc] [txn=2]
//   P ok#1 @0 [tries=2]                             C got#2 [0a,1b:3,…] [end=2]      a colon: the record's epoch
//   P refused#1      P unknown#1                    C list#3 [epoch=1]    C listed#3 @4    C seek @7
//   P delivered#1
//   M commit#4 @5    M committed#4                  M ask#5    M told#5 @5    M own g=3
//   T finish#6 txn=1 [abort]    T finished#6        - healed    - end @4 [/1]    P forbidden TEXT
#pragma once
#include <map>
#include <sstream>
#include <stdexcept>

#include "sim/history/history_event.h"

namespace moldau::sim {

class HistoryText {
 public:
  HistoryEvent parse(const std::string& line) {
    std::istringstream in(line);
    std::string who, verb, word;
    in >> who >> verb;
    HistoryEvent event;
    event.client = clients_.try_emplace(who, static_cast<int32_t>(clients_.size()) + 1).first->second;
    if (const size_t hash = verb.find('#'); hash != verb.npos) {
      event.operation = std::stoi(verb.substr(hash + 1));
      verb.resize(hash);
    }
    static const std::map<std::string, HistoryEvent::Kind> kVerbs = {
        {"send", HistoryEvent::Kind::kSend},
        {"ok", HistoryEvent::Kind::kAcked},
        {"delivered", HistoryEvent::Kind::kDelivered},
        {"refused", HistoryEvent::Kind::kRefused},
        {"unknown", HistoryEvent::Kind::kUnknown},
        {"poll", HistoryEvent::Kind::kPoll},
        {"got", HistoryEvent::Kind::kPolled},
        {"list", HistoryEvent::Kind::kList},
        {"listed", HistoryEvent::Kind::kListed},
        {"seek", HistoryEvent::Kind::kSeek},
        {"commit", HistoryEvent::Kind::kCommit},
        {"committed", HistoryEvent::Kind::kCommitted},
        {"ask", HistoryEvent::Kind::kAskCommit},
        {"told", HistoryEvent::Kind::kToldCommit},
        {"own", HistoryEvent::Kind::kOwn},
        {"finish", HistoryEvent::Kind::kEndTransaction},
        {"finished", HistoryEvent::Kind::kTransactionEnded},
        {"forbidden", HistoryEvent::Kind::kForbidden},
        {"healed", HistoryEvent::Kind::kHealed},
        {"end", HistoryEvent::Kind::kEnd}};
    const auto kind = kVerbs.find(verb);
    if (kind == kVerbs.end()) throw std::invalid_argument("no such verb: " + line);
    event.kind = kind->second;
    while (in >> word) take(event, word);
    return event;
  }

 private:
  static void take(HistoryEvent& event, const std::string& word) {
    const auto number = [&](size_t from) { return std::stoi(word.substr(from)); };
    if (word[0] == '/')
      event.partition = number(1);
    else if (word[0] == '@')
      event.offset = number(1);
    else if (word == "plain")
      event.exactly_once = false;
    else if (word == "rc")
      event.committed_only = true;
    else if (word == "abort")
      event.commits = false;
    else if (word.starts_with("acks="))
      event.acks = static_cast<int8_t>(number(5));
    else if (word.starts_with("txn="))
      event.transaction = number(4);
    else if (word.starts_with("epoch="))
      event.epoch = number(6);
    else if (word.starts_with("g="))
      event.epoch = number(2);
    else if (word.starts_with("end="))
      event.end = number(4);
    else if (word.starts_with("tries="))
      event.attempts = number(6);
    else if (event.kind == HistoryEvent::Kind::kForbidden)
      event.text = word;
    else
      records(event, word);
  }
  static void records(HistoryEvent& event, const std::string& word) {
    std::istringstream in(word);
    std::string one;
    while (std::getline(in, one, ',')) {
      SeenRecord record;
      size_t letter = 0;
      if (event.kind == HistoryEvent::Kind::kPolled) record.offset = std::stoi(one, &letter);
      record.value = one.at(letter) == '=' ? std::stoll(one.substr(letter + 1)) : one[letter] - 'a' + 1;
      if (const size_t colon = one.find(':'); colon != one.npos)
        record.epoch = std::stoi(one.substr(colon + 1));
      event.records.push_back(record);
    }
  }
  std::map<std::string, int32_t> clients_;
};

struct NamedHistory {
  std::string reason;  // that it is refused for; of a good one: empty
  std::string name;
  ClientHistory events;
};

// "== reason: name" begins a history; '#' at the beginning of a line: a comment.
inline std::vector<NamedHistory> parse_histories(std::istream& in) {
  std::vector<NamedHistory> all;
  HistoryText text;
  for (std::string line; std::getline(in, line);) {
    if (line.empty() || line[0] == '#') continue;
    if (line.starts_with("== ")) {
      const size_t colon = line.find(": ");
      all.push_back({line.substr(3, colon - 3), line.substr(colon + 2), {}});
      if (all.back().reason == "good") all.back().reason.clear();
      text = {};
      continue;
    }
    if (all.empty()) throw std::invalid_argument("no history has begun: " + line);
    all.back().events.push_back(text.parse(line));
  }
  return all;
}

}  // namespace moldau::sim
