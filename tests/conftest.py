"""Collects the `@case` functions and recorded scenarios of cases_*.py and scenarios_*.py for pytest. See README.md."""
import gc
import importlib
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

import pytest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE / "wire")]
pytest.register_assert_rewrite("compat", "controller_comparison", "harness", "pair", "recording")
from harness import cases, processes, sanitizers  # noqa: E402
from harness.broker import KINDS  # noqa: E402
import long_tests  # noqa: E402

os.environ["MOLDAU_CONTEXT"] = "none"  # the developer's current context may be a real cluster

CASE_FILES = ("cases_", "scenarios_")
LOAD_FACTOR = 3  # how much longer than its `within` a case may take while others run


def pytest_addoption(parser):
    add = parser.getgroup("moldau").addoption
    add("--all", action="store_true", help="also the slow cases; a case that -k or --case names runs without it")
    add("--case", action="append", default=[], metavar="NAME", help="only cases whose name contains one of these")
    add("--exactly", action="store_true", help="the names of --case are whole names")
    add("--list", dest="collectonly", action="store_true", help="print the names of the cases")
    add("--broker", choices=sorted(KINDS), default=os.environ.get("BROKER", "moldau"), help="the broker under test")
    add("--sanitized", action="store_true", help="$MOLDAU is built with a sanitizer")
    add("--keep", action="store_true", help="keep data and logs of cases that pass, too")
    add("--record", action="store_true", help="keep the responses as the expected ones (with --broker kafka)")
    add("--show", metavar="NAME", help="print a recording")
    add("--api", metavar="NAME", help="only this API of the differential cases")
    add("--histories", type=int, default=40, metavar="N", help="how many histories the *_beside_kafka cases play")
    add("--seed", type=int, default=1, metavar="N", help="the seed of the first history")


def pytest_cmdline_main(config):
    if config.option.record and config.option.broker != "kafka":
        raise pytest.UsageError("only Apache Kafka's responses are recorded: add --broker kafka")
    if not config.option.show:
        return None
    for label, response in importlib.import_module("recording").load(config.option.show):
        print(f"{label}\n    {json.dumps(response)}")
    return 0


class CaseFile(pytest.Module):
    def _getobj(self):
        return importlib.import_module(".".join(self.path.resolve().relative_to(HERE).with_suffix("").parts))

    def collect(self):
        for case in cases.registered[os.path.realpath(self.obj.__file__)]:
            item = pytest.Function.from_parent(self, name=case.name, callobj=as_test(case))
            item.add_marker(pytest.mark.timeout(case.within * LOAD_FACTOR))
            for marker, applies in (("full", case.full), ("alone", case.alone)):
                if applies:
                    item.add_marker(marker)
            yield item


def as_test(case):
    def test(context):
        case.function(context)
    return test


@pytest.fixture
def context(request, run_folder, shared_kafka):
    """See harness/cases.py. pytest_pyfunc_call closes it, because a fixture does not see the test's error."""
    made = cases.Context(request.config.option, run_folder, re.sub(r"[^\w.-]+", "_", request.node.name), shared_kafka)
    if request.path.parent.name in ("wire", "healing", "copies"):  # the last two edit files that a journal could restore
        made.use_kafka_defaults()
    return made


@pytest.hookimpl(wrapper=True)
def pytest_pyfunc_call(pyfuncitem):
    context = pyfuncitem.funcargs.get("context")
    if context is None:
        return (yield)
    with sanitizers.no_reports(context.root / f"{context.name}.sanitizer"), context:
        try:
            result = yield
            context.stop_default_broker()
        except BaseException:
            print(f"data and logs are kept in {context.folder}")
            raise
    if not context.options.keep:
        shutil.rmtree(context.folder, ignore_errors=True)
    return result


def pytest_pycollect_makemodule(module_path, parent):
    return CaseFile.from_parent(parent, path=module_path) if module_path.name.startswith(CASE_FILES) else None


@pytest.hookimpl(tryfirst=True)  # before pytest applies -m
def pytest_collection_modifyitems(config, items):
    options = config.option
    long = long_tests.cases()
    for item in items:
        if item.originalname in long:
            item.add_marker("long")
    if config.args == ["tests"] and (unknown := long - {item.originalname for item in items}):
        raise pytest.UsageError(f"tests/long_tests.txt names cases that do not exist: {', '.join(sorted(unknown))}")
    named = options.keyword or any("::" in argument for argument in config.args)

    def chosen(item):
        if options.case:
            return any(name == item.name or (name in item.name and not options.exactly) for name in options.case)
        return options.all or named or not item.get_closest_marker("full")
    config.hook.pytest_deselected(items=[item for item in items if not chosen(item)])
    items[:] = filter(chosen, items)
    if hasattr(config, "workerinput"):  # long cases first, so that the workers finish together
        items.sort(key=lambda item: -item.get_closest_marker("timeout", pytest.mark.timeout(0).mark).args[0])


def pytest_collection_finish():
    gc.freeze()  # so that the gc.collect() after each case skips the modules and the collected cases


@pytest.fixture(scope="session")
def run_folder(request):
    """Holds a folder for each case of this worker. It stays if a case has failed."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="moldau-tests-"))
    yield folder
    if request.config.option.keep:
        request.config.get_terminal_writer().line(f"\ndata and logs are kept in {folder}")
    elif not request.session.testsfailed:
        shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="session")
def shared_kafka(run_folder):
    """A function that returns this worker's running Apache Kafka node."""
    nodes = []

    def running():
        if not nodes or not nodes[-1].alive:
            nodes.append(KINDS["kafka"](run_folder / f"shared-kafka-{len(nodes)}").start())
            processes.keep_running(nodes[-1].process)
        return nodes[-1]
    yield running
    if nodes and nodes[-1].alive:
        nodes[-1].stop()


@pytest.fixture(autouse=True)
def nothing_left_running():
    yield
    processes.end_all()
    gc.collect()  # closes clients, which would keep reconnecting to the case's nodes
