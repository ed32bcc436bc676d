package dev.mesh.protocols.gossip;

/**
 * A version number that keeps growing when its writer restarts. The greater incarnation is newer;
 * within one incarnation, the greater counter is newer.
 *
 * @param incarnation grows with each start of the writer's process; 0 for entries of applications,
 *     whose counter is a timestamp
 */
public record Version(long incarnation, long counter) implements Comparable<Version> {
  @Override
  public int compareTo(Version other) {
    int incarnations = Long.compare(incarnation, other.incarnation);
    return incarnations != 0 ? incarnations : Long.compare(counter, other.counter);
  }

  public boolean isNewerThan(Version other) {
    return compareTo(other) > 0;
  }

  @Override
  public String toString() {
    return "version %d.%d".formatted(incarnation, counter);
  }
}
