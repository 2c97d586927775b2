"""The benchmark harness. bench/compare runs it as a program, and the scripts in bench/ use its servers, requests and rounds."""
