"""A small cluster around the real decision. tests/README.md says what it covers."""
