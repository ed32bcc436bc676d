// The task groups.
