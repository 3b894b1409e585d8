"""Writes the code that makes an API's error response, from the `echo` and `error` attributes of its response's fields."""
from .model import Api, Field, Range, SchemaError, Struct, Unit, all_apis
from .structs import header_path, member_name

ITEM = "item"  # in `echo`: the element itself, of an array of scalars


def overlap(a: Range, b: Range) -> Range:
    return Range(max(a.first, b.first), min(a.last, b.last))


def holds_code(f: Field) -> bool:
    return f.name == "error_code" or f.error in ("code", "optional_code")


def find(structure: Struct | None, name: str) -> Field | None:
    return next((f for f in structure.fields if f.name == name), None) if structure else None


def indented(lines: list[str]) -> list[str]:
    return ["  " + line for line in lines]


class ErrorFunction:
    """The function of one API. In it, `inN` is a part of the request and `outN` the part of the response that reports on it."""

    def __init__(self, api: Api) -> None:
        assert api.request and api.request.root and api.response and api.response.root
        self.api = api
        self.request: Struct = api.request.root
        self.response: Struct = api.response.root
        self.versions_with_code: set[int] = set()
        self.echoes: dict[str, bool] = {}  # whether the request has a source for it

    def function(self) -> list[str]:
        body = self.fill(self.response, self.request, 0, self.api.versions)
        name = self.api.name
        for echo, found in self.echoes.items():
            if not found:
                raise SchemaError(f"{name}: the request has no source for {echo}")
        for version in self.api.versions:
            if version not in self.versions_with_code:
                raise SchemaError(f"{name}: the error response of version {version} has no error code; mark an array with `echo`")
        return [f"void fill_error(const Failure& failure, [[maybe_unused]] const {name}Request& in0, {name}Response& out0) {{",
                *indented(body), "}", ""]

    def fill(self, structure: Struct, source: Struct | None, depth: int, possible: Range) -> list[str]:
        """`source` is None if the request's element is a scalar."""
        lines: list[str] = []
        for f in structure.fields:
            versions = overlap(overlap(f.versions, possible), f.echo_versions or possible)
            target = f"out{depth}.{member_name(f)}"
            if f.array and f.echo:
                body = [line for path in f.echo for line in self.loop(f, target, path.split("."), source, depth, versions)]
            else:
                body = self.constant(f, target, versions) + self.copy(f, target, source, depth)
            if body and versions != possible:
                body = [f"if (failure.version >= {versions.first} && failure.version <= {versions.last}) {{", *indented(body), "}"]
            lines += body
        return lines

    def constant(self, f: Field, target: str, versions: Range) -> list[str]:
        if holds_code(f):
            self.versions_with_code.update(self.api.versions if f.error == "optional_code" else versions)
            return [f"{target} = failure.code;"]
        if f.error is None:
            return [f"{target} = failure.message;"] if f.name == "error_message" else []
        return [{"null": f"{target}.reset();", "empty": f"{target}.emplace();"}.get(f.error, f"{target} = {f.error};")]

    def copy(self, f: Field, target: str, source: Struct | None, depth: int) -> list[str]:
        if not f.echo:
            return []
        echo = f"{f.name} echo {','.join(f.echo)}"
        self.echoes.setdefault(echo, False)
        for name in f.echo:
            origin = find(source, name)
            if origin or (name == ITEM and source is None):
                self.echoes[echo] = True
                value = f"in{depth}.{member_name(origin)}" if origin else f"in{depth}"
                return [f"if ({value}) {target} = {value};" if origin and origin.optional and f.error else f"{target} = {value};"]
        return []

    def loop(self, f: Field, target: str, path: list[str], source: Struct | None, depth: int, versions: Range) -> list[str]:
        origin = find(source, path[0])
        if not (origin and origin.array and f.structure):
            raise SchemaError(f"{self.api.name}: {f.name} echoes {path[0]}, which is not an array of the request there")
        inner = depth + 1
        if len(path) > 1:
            body = self.loop(f, target, path[1:], origin.structure, inner, versions)
        else:
            body = [f"auto& out{inner} = {target}.emplace_back();", *self.fill(f.structure, origin.structure, inner, versions)]
        elements = f"in{depth}.{member_name(origin)}"
        lines = [f"for ([[maybe_unused]] const auto& in{inner} : {'*' if origin.optional else ''}{elements}) {{", *indented(body), "}"]
        return [f"if ({elements}) {{", *indented(lines), "}"] if origin.optional else lines


def source(units: list[Unit]) -> str:
    apis: list[Api] = [api for api in all_apis(units) if api.request]
    out = ["// Made from schema/api.", '#include "protocol/error_response.h"', "", '#include "base/assert.h"']
    out += [f'#include "{header_path(unit)}"' for unit in units if unit.apis and unit.messages]
    out += ["", "namespace moldau::protocol {", "namespace {", "",
            "struct Failure {", "  int16_t version;", "  int16_t code;", "  std::optional<std::string_view> message;", "};", ""]
    for api in apis:
        out += ErrorFunction(api).function()
    out += ["}  // namespace", "",
            "void fill_error_response(ApiKey key, const void* request, int16_t version, const Error& error, void* response) {",
            "  Failure failure{version, static_cast<int16_t>(error.code), std::nullopt};",
            "  if (!error.message.empty()) failure.message = error.message;", "  switch (key) {"]
    out += [f"    case {api.name}Request::kApiKey: return fill_error(failure, *static_cast<const {api.name}Request*>(request), "
            f"*static_cast<{api.name}Response*>(response));" for api in apis]
    return "\n".join([*out, '    default: ASSERT(false, "a removed API has no response");', "  }", "}", "", "}  // namespace moldau::protocol", ""])
