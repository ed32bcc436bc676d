"""Claims tasks, and gives each one a slot for its run. Begin with Worker."""
