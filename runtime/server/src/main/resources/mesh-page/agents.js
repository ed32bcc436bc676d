// The agents.
