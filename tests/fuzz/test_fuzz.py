"""Each fuzzer of build/asan runs briefly. The seed is fixed and the corpus is new, so that runs try the same inputs."""
import pytest
import run_fuzz

QUICK_SECONDS = 5


@pytest.mark.fuzz
@pytest.mark.parametrize("name", run_fuzz.names())
def test_fuzzer(name, tmp_path, request):
    seconds = run_fuzz.SECONDS.get(name, run_fuzz.OTHERS_SECONDS if request.config.option.all else QUICK_SECONDS)
    clean, output = run_fuzz.fuzz(name, seconds, tmp_path, "-seed=1")
    assert clean, output
