package dev.mesh.persistence.machine.journal;

/**
 * Keeps durable states apart from events. The journal stores a state as the only event of an actor,
 * and the state's revision is that event's sequence number. The state's persistence id, entity type
 * and tag get a prefix, so a state and an event-sourced actor can have the same names. The group
 * and the slice of a state follow from its id without the prefix.
 */
public final class StateNames {
  /** Part of the stored keys: must never change. */
  public static final String PREFIX = "$mesh-state:";

  private StateNames() {}

  /** Returns the stored form of a state's persistence id, entity type or tag. */
  public static String stored(String name) {
    return PREFIX + name;
  }

  public static boolean isOfState(String storedName) {
    return storedName.startsWith(PREFIX);
  }

  /** Returns the name that the application uses, for a state or for an event. */
  static String original(String storedName) {
    return isOfState(storedName) ? storedName.substring(PREFIX.length()) : storedName;
  }
}
