package dev.mesh.protocols;

import java.util.Arrays;

/** Calculates majorities. Stateless. */
public final class Quorum {
  private Quorum() {}

  /**
   * Returns the smallest number that is more than half of {@code members}. There must be at least
   * one member.
   */
  public static int majority(int members) {
    if (members < 1) {
      throw new IllegalArgumentException("a quorum of " + members + " members does not exist");
    }
    return members / 2 + 1;
  }

  /** Returns whether {@code present} of {@code members} are a majority. */
  public static boolean isMajority(int present, int members) {
    return present >= majority(members);
  }

  /**
   * Returns the largest value that a majority of {@code values} has reached. Sorts {@code values}.
   */
  public static long reachedByMajority(long[] values) {
    Arrays.sort(values);
    return values[values.length - majority(values.length)];
  }
}
