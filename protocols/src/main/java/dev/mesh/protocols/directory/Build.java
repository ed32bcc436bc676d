package dev.mesh.protocols.directory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.Optional;

/**
 * The program that a peer runs, and the range of feature levels that it supports. See {@link
 * FeatureLevels}.
 *
 * @param version the release, for operators; 1 to {@value #MAX_VERSION_LENGTH} characters
 */
public record Build(String version, int minLevel, int maxLevel) {
  /** The first level. A mesh that was stored without a level has this one. */
  public static final int BASE_LEVEL = 1;

  /** The level of all rules that the replicas of release 0.3 would not apply alike. */
  public static final int LEVEL_2 = 2;

  /** The level of all rules that the replicas of release 0.4 would not apply alike. */
  public static final int LEVEL_3 = 3;

  /** The level of all rules that the replicas of release 0.5 would not apply alike. */
  public static final int LEVEL_4 = 4;

  /** The level of all rules that the replicas of release 0.6 would not apply alike. */
  public static final int LEVEL_5 = 5;

  /** The highest level that this program has. {@link Behaviour} says what each level brings. */
  public static final int LATEST_LEVEL = LEVEL_5;

  public static final int MAX_VERSION_LENGTH = 64;

  public Build {
    if (version.isEmpty() || version.length() > MAX_VERSION_LENGTH) {
      throw new IllegalArgumentException(
          "the version '%s' must have 1 to %s characters".formatted(version, MAX_VERSION_LENGTH));
    } else if (minLevel < BASE_LEVEL || maxLevel < minLevel) {
      throw new IllegalArgumentException(
          "%s to %s is not a range of feature levels".formatted(minLevel, maxLevel));
    }
  }

  public boolean supports(int level) {
    return minLevel <= level && level <= maxLevel;
  }

  /** Returns why this build cannot run at a level, and what to do; empty if it can. */
  public Optional<String> objection(int level) {
    if (level > maxLevel) {
      return Optional.of(
          ("build %s supports feature levels up to %d, not level %d; run a newer build, because a"
                  + " level is never lowered")
              .formatted(version, maxLevel, level));
    } else if (level < minLevel) {
      return Optional.of(
          ("build %s supports feature levels from %d on, not level %d; run an earlier build first,"
                  + " until 'mesh upgrade' shows level %d")
              .formatted(version, minLevel, level, minLevel));
    }
    return Optional.empty();
  }

  public void writeTo(BinaryWriter out) {
    out.text(version).i32(minLevel).i32(maxLevel);
  }

  public static Build readFrom(BinaryReader in) {
    return new Build(in.text(), in.i32(), in.i32());
  }
}
