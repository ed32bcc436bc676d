"""The entries that a run knows or has still to store, and the rules of its kind. Begin with _History."""
