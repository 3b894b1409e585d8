"""The parts of `./dev package` and `cmake --install`. The files that they ship are in packaging/."""
