"""The dry replay, for the test kit and for workers with MESH_CHECK=1. Begin with _dry_replay."""
