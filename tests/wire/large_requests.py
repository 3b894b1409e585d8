"""Requests in which one array has very many entries, generated from schema/. Nothing here talks to a node.

Every other array of such a request has one entry. A field takes its value from `values`, by "array.field" or by "field";
otherwise it has its default. "array+" has further entries that the array needs for the request to be accepted.
"""
import dataclasses
import struct
import uuid

from harness.messages import Encoder

ENTRIES = 100_000
LONG_NAME = "n" * 32_000
# Placeholders in an encoded entry. Each distinct entry replaces them with four bytes of its own.
TEXT_MARK, NUMBER_MARK = b"~#~#", b"\x7e\x5a\x7e\x5b"
MARKED = {"string": "n" + TEXT_MARK.decode(), "int32": int.from_bytes(NUMBER_MARK, "big"),
          "bytes": NUMBER_MARK * 8, "uuid": uuid.UUID(bytes=b"\x07" * 12 + NUMBER_MARK)}
LETTERS = b"abcdefghijklmnopqrstuvwxyz"
TEXTS = [bytes(LETTERS[i // 26 ** place % 26] for place in range(4)) for i in range(ENTRIES)]
NUMBERS = [struct.pack(">i", i) for i in range(ENTRIES)]
# These say what kind of entry it is, or where to connect; they never vary.
FIXED_FIELDS = {"host", "entity_type", "cluster_id"}


@dataclasses.dataclass
class Many:
    """Stands for an array of ENTRIES copies of `entry`, followed by `further`."""
    entry: object
    distinct: bool
    further: list


class ManyEncoder(Encoder):
    """Encodes the repeated entry once: a hundred thousand calls of the plain encoder would take seconds."""

    def field(self, f, value, where):
        if not isinstance(value, Many):
            return super().field(f, value, where)
        one = self.one(f, value.entry, where, False)
        many = one * ENTRIES if not value.distinct else b"".join(
            [one.replace(NUMBER_MARK, number).replace(TEXT_MARK, text) for number, text in zip(NUMBERS, TEXTS, strict=True)])
        further = b"".join(self.one(f, entry, where, False) for entry in value.further)
        return self.length(ENTRIES + len(value.further), False) + many + further


def arrays(structure, versions, path=()):
    """(path of field names, versions that have it) of every array, nested ones too."""
    for field in structure.fields:
        within = [v for v in versions if v in field.versions]
        if within and field.array:
            yield (*path, field.name), within
        if within and field.structure:
            yield from arrays(field.structure, within, (*path, field.name))


@dataclasses.dataclass
class LargeRequest:
    path: tuple
    version: int
    distinct: bool
    values: dict
    long_names: bool = False  # the strings of the structs around the array

    def encode(self, message):
        body = self._struct(message.root, "", self.path)
        return ManyEncoder(message, self.version).struct(message.root, body, message.name)

    def _struct(self, structure, name, path):
        """`path` leads from this struct to the large array; it is empty if the array is elsewhere."""
        out = {}
        for field in structure.fields:
            if self.version not in field.versions:
                continue
            known = [self.values[key] for key in (f"{name}.{field.name}", field.name) if key in self.values]
            further = self.values.get(f"{field.name}+", [])
            if path == (field.name,):
                entry = self._struct(field.structure, field.name, ()) if field.structure else known[0]
                out[field.name] = Many(self._marked(field, entry) if self.distinct else entry, self.distinct, further)
            elif field.structure and (field.array or self.version not in field.nullable):
                entry = self._struct(field.structure, field.name, path[1:] if path[:1] == (field.name,) else ())
                out[field.name] = [entry, *further] if field.array else entry
            elif path and self.long_names and field.type == "string" and not field.array and field.name not in FIXED_FIELDS:
                out[field.name] = LONG_NAME
            elif known:
                out[field.name] = known[:1] if field.array else known[0]
        return out

    def _marked(self, array, entry):
        """The entry with a placeholder in the field that identifies it."""
        if not array.structure:
            return MARKED.get(array.type, entry)
        if {"first_offset", "last_offset"} <= {field.name for field in array.structure.fields}:
            return {**entry, "first_offset": MARKED["int32"], "last_offset": MARKED["int32"]}
        for field in array.structure.fields:
            if self.version not in field.versions or field.name in FIXED_FIELDS:
                continue
            if field.array:
                return {**entry, field.name: [self._marked(field, entry[field.name][0])]}
            if field.structure and field.name in entry:
                return {**entry, field.name: self._marked(field, entry[field.name])}
            if field.type in MARKED:
                return {**entry, field.name: MARKED[field.type]}
        if array.structure.fields[0].type == "int64":
            return {**entry, array.structure.fields[0].name: MARKED["int32"]}
        raise ValueError(f"no field identifies an entry of {array.name}")
