"""Each checker of ./dev check accepts a correct file and rejects a planted mistake."""
import clang_tidy
import new_files
import pytest
from duration_rule import check_durations
from layer_rules import check_layers
from structure_rules import check_class_sizes


def write(path, text):
    path.write_text(text)
    return path


@pytest.mark.parametrize(("check", "code"), [
    ("bugprone-integer-division", "double half(int n) { return 1.0 * (n / 2); }"),
    ("performance-unnecessary-value-param", "struct Big { Big(const Big&); int n; };\nint read(Big big) { return big.n; }"),
    ("clang-analyzer-core.NullDereference", "int read() { int* p = nullptr; return *p; }"),
    ("bugprone-unused-return-value", '#include "base/result.h"\nmoldau::Status sync_all();\nvoid stop() { sync_all(); }'),
    ("readability-function-cognitive-complexity",
     "int rank(int n) {\n" + "".join(f"  if (n == {i}) return {i + 1};\n" for i in range(26)) + "  return 0;\n}"),
], ids=["bugprone", "performance", "analyzer", "ignored_status", "complexity"])
def test_clang_tidy_rejects(tmp_path, check, code):
    findings = clang_tidy.check_clang_tidy([write(tmp_path / "planted.cc", code)])
    assert len(findings) == 1 and check in findings[0]


def test_clang_tidy_checks_each_file_of_a_batch(tmp_path):
    right = write(tmp_path / "right.cc", "static int one() { return 1; }\n")
    wrong = write(tmp_path / "wrong.cc", "int read() { int* p = nullptr; return *p; }\n")
    for _ in range(2):  # the second time, only the clean file is cached
        findings = clang_tidy.check_clang_tidy([right, wrong])
        assert len(findings) == 1 and "wrong.cc" in findings[0]
    same_name = [write(tmp_path / f"{n}.cc", f"static int same() {{ return {n}; }} // {tmp_path}\n") for n in range(2)]
    assert clang_tidy.check_clang_tidy(same_name) == []


def test_clang_tidy_judges_a_file_the_same_in_any_batch(tmp_path):
    callee = write(tmp_path / "callee.cc", f"int share(int n) {{ return 100 / n; }} // {tmp_path}\n")
    caller = write(tmp_path / "caller.cc", f"int share(int n);\nint none() {{ return share(0); }} // {tmp_path}\n")
    assert clang_tidy.run_clang_tidy([callee, caller], []) != []
    assert clang_tidy.check_clang_tidy([callee, caller]) == []


def test_clang_tidy_checks_a_changed_header_again(tmp_path):
    source = write(tmp_path / "user.cc", '#include "half.h"\n')
    header = write(tmp_path / "half.h", "inline double half(int n) { return n / 2.0; }\n")
    assert clang_tidy.check_clang_tidy([source, header]) == []
    write(header, "inline double half(int n) { return 1.0 * (n / 2); }\n")
    for files in ([source, header], [header]):
        assert "bugprone-integer-division" in clang_tidy.check_clang_tidy(files)[0]
    assert clang_tidy.check_clang_tidy([source]) == [], "an older header is not checked"


def test_ruff_rejects_an_unused_import(tmp_path):
    assert new_files.check_ruff([write(tmp_path / "right.py", "import os\n\nprint(os.name)\n")]) == []
    assert "F401" in new_files.check_ruff([write(tmp_path / "planted.py", "import os\n")])[0]


def test_mypy_rejects_a_function_without_types(tmp_path):
    assert new_files.check_mypy([write(tmp_path / "right.py", "def same(n: int) -> int:\n    return n\n")]) == []
    assert "no-untyped-def" in new_files.check_mypy([write(tmp_path / "planted.py", "def same(n):\n    return n\n")])[0]


def test_list_of_older_files_can_only_shrink():
    base = {"tools/lint.py", "tools/deleted.py"}
    assert new_files.check_older_files(["tools/lint.py"], base) == []
    assert "can only shrink" in new_files.check_older_files(["tools/junit.py"], base)[0]
    assert "no longer exists" in new_files.check_older_files(["tools/deleted.py"], base)[0]
    assert new_files.check_older_files(["tools/junit.py <- tools/deleted.py"], base) == []
    assert "is a copy" in new_files.check_older_files(["tools/junit.py <- tools/lint.py"], base)[0]
    assert "can only shrink" in new_files.check_older_files(["tools/junit.py <- tools/other.py"], base)[0]


def test_only_unlisted_files_are_new():
    new = new_files.new_files()
    assert new_files.ROOT / "tools" / "junit.py" in new
    assert not {new_files.ROOT / new_files.paths_of(line)[0] for line in new_files.older_files()} & set(new)


@pytest.mark.parametrize("code", [
    "wait(std::chrono::milliseconds(request.timeout_ms));",
    "wait(std::chrono::seconds{2 * limit});",
    "const std::chrono::milliseconds wait(\n    options.integer(key));",
    "wait(std::chrono::duration<int64_t>(seconds));",
    "using namespace std::chrono;\nwait(milliseconds(ms));",
])
def test_duration_from_a_variable_is_rejected(code):
    assert len(check_durations("api/planted.cc", code)) == 1
    assert check_durations("api/planted_test.cc", code) == []


@pytest.mark.parametrize("code", [
    "wait(std::chrono::milliseconds(30 * 1'000), from_ms(ms));",
    "wait(std::chrono::seconds(kMaxWait));  // not std::chrono::seconds(n)",
    "std::chrono::milliseconds millis(const Options& options, int key);",
    "return std::chrono::duration<double>(elapsed).count();",
])
def test_constant_duration_is_accepted(code):
    assert check_durations("api/right.cc", code) == []


@pytest.mark.parametrize(("path", "header", "finding"), [
    ("b/driver/one.cc", '"a/one.h"', None),
    ("b/one_test.cc", '"b/driver/one.h"', None),
    ("a/one.cc", '"b/one.h"', "a may not include from b"),
    ("b/one.cc", "<mutex>", "b is pure"),
    ("b/one.cc", '"a/files/one.h"', "b is pure"),
    ("b/disk/one.cc", '"b/driver/one.h"', "depend on each other"),
    ("c/one.cc", "<string>", "not in layers.txt"),
])
def test_includes_are_held_to_the_layers(path, header, finding):
    findings = check_layers("a pure: .\nb uses a   pure: .\n", {"b/driver/one.h": '#include "b/disk/one.h"', path: f"#include {header}"})
    assert [finding in each for each in findings] == [True] * bool(finding)


def test_commands_leave_requests_to_operations():
    findings = check_layers("protocol\ncli uses protocol\n", {"cli/new.cc": '#include "protocol/messages/metadata.h"'})
    assert ["src/operations" in each for each in findings] == [True]


def test_methods_are_counted_across_files():
    half = "const A::B& A::get() {\n  A::call();\n}\n" * 20
    assert check_class_sizes({"a/1.cc": half, "a/2.cc": half}) == []
    assert "a/A: 41 methods" in check_class_sizes({"a/1.cc": half, "a/2.cc": half + "A::~A() {}"})[0]


def test_the_methods_of_a_friend_count():
    sources = {"a/a.h": "class A {\n  friend class B;\n};\n", "a/a.cc": "void A::f() {}\n" * 20, "a/b/b.cc": "void B::f() {}\n" * 21}
    assert [finding.partition(" methods")[0] for finding in check_class_sizes(sources)] == ["src/a/A: 41"]
