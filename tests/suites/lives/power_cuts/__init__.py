"""Power cuts on a disk that ignores flushes. README.md describes the model and the verdicts."""
