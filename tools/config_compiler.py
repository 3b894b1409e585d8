#!/usr/bin/env python3
"""Makes the C++ tables of configuration keys from schema/config/*.config, *.descriptions and broker.effects.

Usage: config_compiler.py SCHEMA_FOLDER OUTPUT.cc
       config_compiler.py SCHEMA_FOLDER --document docs/reference/configuration.md [--check]   the same as a page; --check only compares
"""
import fnmatch
import pathlib
import re
import shlex
import sys

TYPES = {t: "k" + t.capitalize() for t in "boolean string int short long double list class password".split()}
UPDATES = {"read-only": "kReadOnly", "per-broker": "kPerBroker", "cluster-wide": "kClusterWide"}
NAMED_CHECKS = {"-": "kNone", "nonempty": "kNonEmpty", "nonnull": "kNonNull", "throttled-replicas": "kThrottledReplicas",
                "quorum-voters": "kQuorumVoters", "bootstrap-servers": "kBootstrapServers",
                "auto-offset-reset": "kAutoOffsetReset"}


def quoted(text):
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def parse_check(text):
    """-> (enumerator, low, high, choices)"""
    if text in NAMED_CHECKS:
        return NAMED_CHECKS[text], None, None, []
    minus_one = text.startswith("-1|")
    match = re.fullmatch(r"(-?[\d.]*?)\.\.(-?[\d.]*)", text[3:] if minus_one else text)
    if match:
        return "kRangeOrMinusOne" if minus_one else "kRange", match.group(1) or None, match.group(2) or None, []
    match = re.fullmatch(r"(list|one|ione)(?:\(([^)]*)\))?(\+?)", text)
    if not match:
        raise SystemExit(f"config_compiler: unknown check {text}")
    kind, choices, more = match.groups()
    name = {"list": "kNonEmptyList" if more else "kList", "one": "kOneOf", "ione": "kOneOfAnyCase"}[kind]
    return name, None, None, choices.split("|") if choices else []


EFFECTS = {"force": "kForce", "start": "kAtStart", "none": "kNone", "refuse": "kRefuse"}


def rows(path):
    for line in path.read_text().splitlines():
        if line.strip() and not line.startswith("#"):
            yield shlex.split(line)


def read_effects(folder):
    """[(pattern, effect, reason)]; effect_of() says what they make of a key."""
    effects = []
    for pattern, effect, *reason in rows(folder / "broker.effects"):
        if effect not in EFFECTS or (effect in ("force", "start")) == bool(reason):
            raise SystemExit(f"config_compiler: broker.effects: {pattern}: {effect} {reason}")
        effects.append((pattern, effect, reason[0] if reason else ""))
    return effects


def effect_of(effects, name, used=None):
    for pattern, effect, reason in effects:
        if fnmatch.fnmatchcase(name, pattern):
            if used is not None:
                used.add(pattern)
            return effect, reason
    raise SystemExit(f"config_compiler: broker.effects says nothing about {name}")


def check_effects(folder, effects):
    used = set()
    for name, *_ in rows(folder / "broker.config"):
        effect_of(effects, name, used)
    for pattern, *_ in effects:
        if pattern not in used:
            raise SystemExit(f"config_compiler: broker.effects: no key is left for {pattern}")


def read_descriptions(path):
    """{key: sentence} from the file beside `path`, which must describe exactly the keys of `path`."""
    file, sentences = path.with_suffix(".descriptions"), {}
    for line in file.read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, _, sentence = line.strip().partition(" ")
        if name in sentences or not sentence.endswith(".") or "|" in sentence:
            raise SystemExit(f"config_compiler: {file.name}: {name} needs one line, with a sentence that ends in a period and has no |")
        sentences[name] = sentence.strip()
    names = {name for name, *_ in rows(path)}
    if missing := sorted(names - sentences.keys()):
        raise SystemExit(f"config_compiler: add a sentence to schema/config/{file.name} for: {', '.join(missing)}")
    if extra := sorted(sentences.keys() - names):
        raise SystemExit(f"config_compiler: {file.name} describes keys that {path.name} lacks: {', '.join(extra)}")
    return sentences


# For the keys of these tables, the effect is that of one broker key.
EFFECT_LIKE = {"client_metrics": "telemetry.max.bytes", "ip_quota": "quota.window.num", "user_client_quota": "quota.window.num"}
NOTES = {"none": "No effect in Moldau: {}.", "refuse": "Only the default is accepted: {}"}


def documentation(path, effects):
    """{key: text}: the key's sentence, and a second one if Moldau ignores or refuses the key."""
    table, texts = path.stem, read_descriptions(path)
    if table == "broker_quota":
        return texts
    for name, _, _, _, _, *rest in rows(path):
        like = EFFECT_LIKE.get(table, name)
        if table in ("topic", "group") and rest[0] not in ("-", "internal"):
            like = rest[0].split(",")[0]  # the broker key that holds its default
        elif not any(fnmatch.fnmatchcase(like, pattern) for pattern, *_ in effects):
            continue
        effect, reason = effect_of(effects, like)
        if effect in NOTES:
            texts[name] += " " + NOTES[effect].format(reason)
    return texts


def compile_file(path, out, effects):
    table = path.stem
    keys, extras = [], []
    for name, kind, default, valid, importance, *rest in rows(path):
        last = rest[0] if rest else "-"
        check, low, high, choices = parse_check(valid)
        index = len(keys)
        fields = [f".name = {quoted(name)}", f".type = Type::{TYPES[kind]}"]
        if default == "required":
            fields += [".default_value = std::nullopt", ".required = true"]
        elif default == "null":
            fields.append(".default_value = std::nullopt")
        else:
            fields.append(f".default_value = {quoted(default)}")
        fields.append(f".check = Check::{check}")
        if low:
            fields.append(f".low = {low}")
        if high:
            fields.append(f".high = {high}")
        if choices:
            extras.append(f"constexpr std::string_view k_{table}_choices_{index}[] = {{{', '.join(map(quoted, choices))}}};")
            fields.append(f".choices = k_{table}_choices_{index}")
        fields.append(f".importance = {quoted(importance)}")
        if "internal" in rest:
            fields.append(".internal = true")
        if last in UPDATES:
            fields.append(f".update = UpdateMode::{UPDATES[last]}")
        elif last not in ("-", "internal"):
            synonyms = []
            for synonym in last.split(","):
                key, _, times = synonym.partition("*")
                synonyms.append(f"{{{quoted(key)}, {times or 1}}}")
            extras.append(f"constexpr Synonym k_{table}_synonyms_{index}[] = {{{', '.join(synonyms)}}};")
            fields.append(f".synonyms = k_{table}_synonyms_{index}")
        if table == "broker":
            effect, reason = effect_of(effects, name)
            if effect != "force":
                fields += [f".effect = Effect::{EFFECTS[effect]}", f".reason = {quoted(reason)}"]
        keys.append((name, fields))
    if [k for k, _ in keys] != sorted(k for k, _ in keys):
        raise SystemExit(f"config_compiler: {path.name} is not sorted by key")
    out += extras
    out.append(f"constexpr Key k_{table}_keys[] = {{")
    out += ["    {" + ", ".join(fields) + "}," for _, fields in keys]
    out.append("};\n")
    texts = documentation(path, effects)
    out.append(f"constexpr std::string_view k_{table}_documentation[] = {{")
    out += [f"    {quoted(texts[name])}," for name, _ in keys]
    out.append("};\n")
    return table


HOW = {"read-only": "no", "per-broker": "per broker", "cluster-wide": "yes"}


# The keys that Apache Kafka lacks, as patterns for each subject. A key belongs to the first subject that matches it.
OWN_KEYS = {
    "[healing](../operate/healing.md)": ["auto.heal.*"],
    "[quorum acknowledgements](../features/quorum-acks.md)": ["quorum.*"],
    "[topic creation while brokers are missing](../features/under-replicated-topics.md)": ["enable.under.replicated.topic.creation"],
    "[failures and recovery](../concepts/failures.md)": ["broker.*.detection.enable", "broker.stall.threshold.ms", "log.cleanup.paused"],
    "the choice of leaders": ["leader.demoted.brokers", "unclean.recovery.timeout.ms"],
    "[damaged files](../runbooks/damaged-log.md)": ["log.scrub.*", "remote.skipped.offsets"],
    "[queues](../features/queues.md)": ["*share.delivery.backoff.*"],
    "[client telemetry](../features/telemetry.md)": ["telemetry.enable", "telemetry.max.series"],
    "[the schema registry](../features/schema-registry.md)": ["moldau.schema.registry.listener"],
    "[schemas](../features/schemas.md)": ["moldau.schema.*", "moldau.console.proto.dir"],
    "[the console](../operate/console.md)": ["moldau.console.*"],
    "[access without a login](../deploy/networks.md)": ["moldau.trusted.networks"],
    "the node": ["moldau.*"],
}

INTRODUCTION = """\
# Configuration keys

`./dev check --fix` generates this page from `schema/config`. [Configure a node](../deploy/configure.md) explains where
values come from and how to change them. DescribeConfigs returns the same descriptions when a client requests documentation.

Keys, types, defaults and valid values are those of Apache Kafka 4.4, except for [a few safer defaults](defaults.md). Moldau adds these keys:

| for | keys |
| --- | --- |
{own_keys}

The tables below describe them. Besides, `moldau.admin.security.protocol=SSL` serves the admin port [over TLS](../deploy/tls.md#the-admin-port)
(the default is `PLAINTEXT`), and `moldau.admin.ssl.*` overrides the `ssl.*` keys there.

In the column "valid", `a..b` is a range, `one(…)` is one of the values, `ione(…)` is the same in any letter case,
`list(…)` is a list of the values, and `list+` is a list that must not be empty.

## Brokers and controllers

The column "dynamic" says whether a key can change while the node runs.
DescribeConfigs and `moldau config describe` report Kafka's read-only flag. It is false for some keys that Moldau reads only at startup,
such as `listeners` and `sasl.enabled.mechanisms`. A change of those is refused, as this table says.

| key | type | default | valid | dynamic | description |
| --- | --- | --- | --- | --- | --- |
"""


def own_key_rows(folder):
    """The table rows that list the schema's keys for each subject of OWN_KEYS."""
    names = {name for path in folder.glob("*.config") for name, *_ in rows(path)}
    for subject, patterns in OWN_KEYS.items():
        keys = []
        for pattern in patterns:
            matches = sorted(fnmatch.filter(names, pattern))
            if not matches:
                raise SystemExit(f"config_compiler: OWN_KEYS: no key is left for {pattern}")
            names.difference_update(matches)
            keys += [f"`{name}`" for name in matches]
        yield f"| {subject} | {', '.join(keys)} |"


WITHOUT_EFFECT = """Moldau accepts these keys of Kafka, and ignores them. If you set one to a value other than its default, the node logs the reason at startup,
and so does `moldau config check`."""


def shown_default(folder: pathlib.Path, names: list[str], of_kafka: str) -> str:
    """`names`: a key, and the broker keys that hold its default."""
    own = dict(re.findall(r'OwnDefault\{"(.+)", "(.+)"\}', (folder.parent.parent / "src/config/defaults.cc").read_text()))
    value = next((own[name] for name in names if name in own), None)
    return f"[{value}](defaults.md); Kafka's is {of_kafka}" if value else shown(of_kafka)


def document(folder, effects):
    """docs/reference/configuration.md."""
    out = INTRODUCTION.format(own_keys="\n".join(own_key_rows(folder))).splitlines()
    texts, ignored = documentation(folder / "broker.config", effects), []
    for name, kind, default, valid, _, *rest in rows(folder / "broker.config"):
        effect, _ = effect_of(effects, name)
        if effect == "none":
            ignored.append(f"`{name}`")
            continue
        how = "no" if effect == "start" else HOW.get(rest[0] if rest else "", "no")
        out.append(f"| {name} | {kind} | {shown_default(folder, [name], default)} | {shown(valid)} | {how} | {cell(texts[name])} |")
    out += ["", "### Keys without effect", "", WITHOUT_EFFECT, "", ", ".join(ignored)]
    for title, file, column in (("Replication throttles (dynamic broker keys)", "broker_quota", None),
                                ("Topics", "topic", "broker default"), ("Groups", "group", "broker default"),
                                ("Client metrics subscriptions", "client_metrics", None),
                                ("Quotas of users and client ids", "user_client_quota", None),
                                ("Quotas of addresses", "ip_quota", None)):
        texts = documentation(folder / f"{file}.config", effects)
        out += ["", f"## {title}", "", "| key | type | default | valid |" + (f" {column} |" if column else "") + " description |",
                "| --- | --- | --- | --- | --- |" + (" --- |" if column else "")]
        for name, kind, default, valid, _, *rest in rows(folder / f"{file}.config"):
            synonyms = rest[0] if rest and rest[0] not in ("-", "internal") else ""
            value = shown_default(folder, [name, *synonyms.split(",")], default)
            out.append(f"| {name} | {kind} | {value} | {shown(valid)} |" + (f" {synonyms.replace(',', ', ')} |" if column else "")
                       + f" {cell(texts[name])} |")
    return "\n".join(out) + "\n"


def cell(text):
    """Puts the names of internal topics in backticks, because Markdown takes __ for emphasis."""
    return re.sub(r"\b__\w+", r"`\g<0>`", text)


def shown(text):
    text = text.replace("|", ", ")
    return {"": "empty", "-": "", "required": "(required)"}.get(text, text if len(text) < 60 else text.replace(",", ", "))


def main():
    folder, target = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2])
    effects = read_effects(folder)
    check_effects(folder, effects)
    if sys.argv[2] == "--document":
        page, text = pathlib.Path(sys.argv[3]), document(folder, effects)
        if "--check" in sys.argv:
            return 0 if page.exists() and page.read_text() == text else 1
        page.write_text(text)
        return 0
    out = ["// Generated from schema/config by tools/config_compiler.py.", '#include "config/documentation.h"', '#include "config/keys.h"', "",
           "namespace moldau::config {", "namespace {", ""]
    tables = [compile_file(path, out, effects) for path in sorted(folder.glob("*.config"))]
    out.append("}  // namespace\n")
    out += [f"std::span<const Key> {t}_keys() {{ return k_{t}_keys; }}" for t in tables]
    out.append("\nstd::string_view documentation(const Key& key) {")
    out += [f"  if (find(k_{t}_keys, key.name) == &key) return k_{t}_documentation[&key - k_{t}_keys];" for t in tables]
    out.append("  return {};\n}")
    out.append("\n}  // namespace moldau::config")
    text = "\n".join(out) + "\n"
    target.parent.mkdir(parents=True, exist_ok=True)
    if not target.exists() or target.read_text() != text:
        target.write_text(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())
