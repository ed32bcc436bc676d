package dev.mesh.protocols;

import org.apiguardian.api.API;

/**
 * The number of a Raft group. Group 0 holds the mesh's directory.
 *
 * @param value 0 to 65,535
 */
@API(status = API.Status.STABLE)
public record GroupId(int value) implements Comparable<GroupId> {
  /** Group 0, which every mesh has. */
  public static final GroupId META = new GroupId(0);

  public GroupId {
    if (value < 0 || value > 0xFFFF) {
      throw new IllegalArgumentException(
          "the number %s of a Raft group is not in 0..65535".formatted(value));
    }
  }

  @Override
  public int compareTo(GroupId other) {
    return Integer.compare(value, other.value);
  }

  /** Returns the name for messages, such as "Raft group 3". */
  public String describe() {
    return "Raft group " + value;
  }

  @Override
  public String toString() {
    return "group-" + value;
  }
}
