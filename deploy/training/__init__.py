"""The training run whose profile guides the compiler in packages (cmake/Profile.cmake)."""
