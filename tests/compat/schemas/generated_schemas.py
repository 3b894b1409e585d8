"""Seeded schemas in all three formats. Two versions from one seed differ in a few places, as a schema and its successor do."""
import random

from google.protobuf import descriptor_pb2

Field = descriptor_pb2.FieldDescriptorProto


class Choices:
    """A choice depends on its place alone, so a changed choice leaves all others as they are."""

    def __init__(self, seed, version):
        self.seed, self.version = seed, version

    def pick(self, place, options):
        own = random.Random(f"{self.seed} {place} {self.version}")
        return (own if own.random() < 0.06 else random.Random(f"{self.seed} {place}")).choice(options)


AVRO_DEFAULTS = {"null": None, "boolean": True, "int": 1, "long": 1, "float": 1.5, "double": 1.5, "bytes": "a", "string": "a",
                 "array": [], "map": {}, "enum": "A", "fixed": "a"}
AVRO_PRIMITIVES = list(AVRO_DEFAULTS)[:8]


def avro_schema(choices):
    return _avro_type(choices, "T", "record", ())


def _avro_type(choices, place, kind, records):
    if kind in AVRO_PRIMITIVES:
        return kind
    if kind == "decimal":
        return {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": choices.pick(place + " scale", [1, 2])}
    if kind == "outer":
        return ["null", choices.pick(place + " outer", records)]
    if kind == "union":
        kinds = dict.fromkeys(choices.pick(f"{place} branch {n}", [*AVRO_PRIMITIVES, "record", "enum", "array"]) for n in range(3))
        return [_avro_type(choices, f"{place}_{each}", each, records) for each in kinds]
    if kind in ("array", "map"):
        return {"type": kind, "items" if kind == "array" else "values": _avro_child(choices, place + "_e", records)}
    return _avro_named_type(choices, place, kind, records)


def _avro_child(choices, place, records):
    nested = ["record", "record", "array", "map", "union", "union"] if place.count("_") < 3 else []
    return _avro_type(choices, place, choices.pick(place, [*AVRO_PRIMITIVES, "decimal", "enum", "fixed", "outer", *nested]), records)


def _avro_named_type(choices, place, kind, records):
    name, space = place + choices.pick(place + " name", ["", "x"]), choices.pick(place + " namespace", ["a", "a.b"])
    named = {"type": kind, "name": name, "namespace": space,
             "aliases": choices.pick(place + " aliases", [[], [place, place + "x"], [f"a.{place}", f"a.b.{place}x"]])}
    if kind == "fixed":
        return named | {"size": choices.pick(place + " size", [1, 2])}
    if kind == "enum":
        return named | {"symbols": list(choices.pick(place + " symbols", ["A", "AB", "AC", "CBA"]))} | choices.pick(
            place + " default", [{}, {"default": "A"}])
    present = [f"{place}_{n}" for n in range(4) if choices.pick(f"{place} has {n}", [True, True, False])]
    return named | {"fields": [_avro_field(choices, each, (*records, f"{space}.{name}")) for each in present]}


def _avro_field(choices, place, records):
    names = choices.pick(place + " field", [["f", "g"], ["g", "f"]])
    field = {"name": names[0] + place[-1], "type": _avro_child(choices, place, records),
             "aliases": choices.pick(place + " field aliases", [[], [names[1] + place[-1]]])}
    first = field["type"][0] if isinstance(field["type"], list) else field["type"]
    kind = first if isinstance(first, str) else first["type"]
    if kind in AVRO_DEFAULTS and choices.pick(place + " has default", [True, True, False]):
        field["default"] = AVRO_DEFAULTS[kind]
    return field


JSON_KEYWORDS = {
    "integer": {"minimum": [0, 1, 1.5], "exclusiveMaximum": [2, 3, 2.5], "multipleOf": [1, 2, 4]},
    "number": {"exclusiveMinimum": [0, 0.5, 1], "maximum": [1, 2, 2.5], "multipleOf": [0.5, 1, 2]},
    "string": {"minLength": [0, 1, 2], "maxLength": [1, 2, 3], "pattern": ["^a", "b"]},
    "array": {"minItems": [0, 1], "maxItems": [1, 2], "uniqueItems": [True, False], "contains": [{"type": "integer"}, {"const": "a"}]},
    "object": {"required": [["a"], ["a", "b"], ["c"]], "minProperties": [0, 1], "maxProperties": [1, 2],
               "dependentRequired": [{"a": ["b"]}, {"b": ["c"]}], "unevaluatedProperties": [True, True, True, False]},
    "null": {}, "boolean": {}}
JSON_SCALARS = [None, True, False, -1, 0, 0.5, 1, 1.5, 2, 2.5, 3, 4, "", "a", "b", "ab", "abcd"]


def json_schema(choices):
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "$defs": {"shared": _json_node(choices, "$defs.shared")},
            **_json_typed(choices, "root", choices.pick("root", ["object", "object", "object", "array"]))}


def _json_node(choices, place):
    nested = ["object", "array", "anyOf", "oneOf", "allOf", "not"] if place.count(".") < 3 else []
    targets = [] if place.startswith("$defs") else ["#/$defs/shared"] if "Of" in place or "not" in place else ["#", "#/$defs/shared"]
    kind = choices.pick(place, ["integer", "number", "string", "null", "boolean", "nullable", "enum", "flag", *nested, *targets])
    if kind in JSON_KEYWORDS:
        return _json_typed(choices, place, kind)
    if kind.endswith("Of"):
        return {kind: [_json_node(choices, f"{place}.{kind}{n}") for n in range(choices.pick(place + " count", [1, 2, 2, 3]))]}
    if kind == "not":
        return {"not": _json_node(choices, place + ".not")}
    return {"nullable": {"type": ["null", choices.pick(place + " type", ["string", "integer", "number"])]},
            "enum": {"enum": choices.pick(place + " enum", [["a"], ["a", "b"], [1, 2], [1, "a", None]])},
            "flag": choices.pick(place + " flag", [True, False])}.get(kind, {"$ref": kind})


def _json_typed(choices, place, kind):
    def has(keyword, share=3):
        return choices.pick(f"{place} has {keyword}", range(share)) == 0

    node = {"type": kind} | {keyword: choices.pick(f"{place} {keyword}", values) for keyword, values in JSON_KEYWORDS[kind].items()
                             if has(keyword, 4)}
    if kind == "array" and not has("no items"):
        node["items"] = _json_node(choices, place + ".items")
    if kind == "array" and has("prefixItems"):
        node["prefixItems"] = [_json_node(choices, place + ".first")]
    if kind == "object":
        node["properties"] = {name: _json_node(choices, f"{place}.{name}") for name in "abc" if not has("no " + name)}
        if has("additionalProperties", 2):
            node["additionalProperties"] = choices.pick(place + " others", [False, False, {"type": "string"}])
        if has("patternProperties", 5):
            node["patternProperties"] = {choices.pick(place + " names", ["^[ad]", "d"]): _json_node(choices, place + ".pattern")}
    return node


def json_value(dice, node, root, depth=0):
    """Often valid for `node`, and often near its limits."""
    node = node if isinstance(node, dict) else {}
    if "$ref" in node:
        return json_value(dice, root if node["$ref"] == "#" else root["$defs"]["shared"], root, depth + 1)
    for keyword in ("anyOf", "oneOf", "allOf"):
        if keyword in node:
            return json_value(dice, dice.choice(node[keyword]), root, depth)
    kind = node.get("type") or dice.choice(["array", "object", "", "", "", ""])
    if kind == "array" and depth < 5:
        items = [*node.get("prefixItems", []), node.get("items"), node.get("items"), node.get("items")]
        return [json_value(dice, item, root, depth + 1) for item in items[:dice.randint(0, 3)]]
    if kind == "object" and depth < 5:
        names = {*dice.sample("abcd", dice.randint(0, 3)), *node.get("required", [])}
        return {name: json_value(dice, node.get("properties", {}).get(name), root, depth + 1) for name in sorted(names)}
    types = {"integer": [int], "number": [int, float], "string": [str], "null": [type(None)], "boolean": [bool]}.get(str(kind))
    return dice.choice(node.get("enum") or [value for value in JSON_SCALARS if not types or type(value) in types])


PROTOBUF_TYPES = [number for name, number in Field.Type.items() if name != "TYPE_GROUP"]


def protobuf_file(choices):
    file = descriptor_pb2.FileDescriptorProto(name="order.proto", package="shop", syntax=choices.pick("syntax", ["proto2", "proto3"]))
    file.enum_type.add(name="State", value=[{"name": f"S{n}", "number": n} for n in range(choices.pick("symbols", [2, 3]))])
    for name in ("Order", "Item"):
        message = file.message_type.add(name=name)
        for number in range(1, 6):
            if choices.pick(f"{name} has {number}", [True, True, False]):
                _add_protobuf_field(choices, f"{name} {number}", message.field.add(name=f"f{number}", number=number), file.syntax)
        chosen = [field for field in message.field if field.HasField("oneof_index")]
        ordered = [Field.FromString(field.SerializeToString()) for field in sorted(message.field, key=lambda field: field in chosen)]
        del message.field[:]
        message.field.extend(ordered)  # the fields of a oneof must stand together
        if chosen:
            message.oneof_decl.add(name="choice")
    return file


def _add_protobuf_field(choices, place, field, syntax):
    field.type = choices.pick(place, [*PROTOBUF_TYPES, *[Field.TYPE_INT32, Field.TYPE_INT64, Field.TYPE_ENUM, Field.TYPE_MESSAGE] * 2])
    if field.type in (Field.TYPE_ENUM, Field.TYPE_MESSAGE):
        field.type_name = ".shop.State" if field.type == Field.TYPE_ENUM else choices.pick(place + " type", [".shop.Item", ".shop.Order"])
    label = choices.pick(place + " label", ["optional", "optional", "repeated", "oneof", "oneof", "required"])
    is_required = label == "required" and syntax == "proto2" and field.type != Field.TYPE_MESSAGE
    field.label = Field.LABEL_REPEATED if label == "repeated" else Field.LABEL_REQUIRED if is_required else Field.LABEL_OPTIONAL
    if label == "oneof":
        field.oneof_index = 0


def fill_protobuf_message(dice, message, depth=0):
    """With values at the ends of each type's range."""
    for field in dice.sample(list(message.DESCRIPTOR.fields), len(message.DESCRIPTOR.fields)):
        if not field.is_required and (dice.random() < 0.3 or (field.message_type and depth > 1)):
            continue
        held = getattr(message, field.name)
        for _ in range(2 if field.is_repeated else 1):
            if field.message_type:
                fill_protobuf_message(dice, held.add() if field.is_repeated else held, depth + 1)
            elif field.is_repeated:
                held.append(_protobuf_scalar(dice, field))
            else:
                setattr(message, field.name, _protobuf_scalar(dice, field))
    return message


def _protobuf_scalar(dice, field):
    if field.enum_type:
        return dice.choice(field.enum_type.values).number
    if field.type == Field.TYPE_BYTES:
        return dice.choice([b"a", b"\xff"])
    return dice.choice({field.CPPTYPE_INT32: [-2**31, 2**31 - 1], field.CPPTYPE_INT64: [-2**63, 2**63 - 1], field.CPPTYPE_UINT32: [2**32 - 1],
                        field.CPPTYPE_UINT64: [2**64 - 1], field.CPPTYPE_BOOL: [True], field.CPPTYPE_STRING: ["é"]}.get(field.cpp_type, [1.5]))
