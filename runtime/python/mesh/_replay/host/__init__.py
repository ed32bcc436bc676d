"""A run's side of its worker: the claim, the lease, requests, threads and cached histories. Begin with _Run."""
