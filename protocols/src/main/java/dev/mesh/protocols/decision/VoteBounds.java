package dev.mesh.protocols.decision;

import dev.mesh.protocols.Names;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The bounds of a proposal, which a peer and the test kit both check. */
public final class VoteBounds {
  public static final int MAX_VOTERS = 1_000;

  /** The longest time from a proposal to its deadline, if a group orders the votes. */
  public static final Duration LONGEST_VOTE = Duration.ofDays(30);

  private static final int MAX_NAME = 80;

  private VoteBounds() {}

  /** Says what is wrong with a list of voters; empty if the list is valid. */
  public static Optional<String> flawOfVoters(List<String> voters) {
    if (voters.size() > MAX_VOTERS) {
      return Optional.of(
          "%d voters are too many; name up to %d".formatted(voters.size(), MAX_VOTERS));
    }
    Set<String> seen = new HashSet<>();
    for (String voter : voters) {
      Optional<String> flaw = flawOfName("voter", voter);
      if (flaw.isPresent()) {
        return flaw;
      } else if (!seen.add(voter)) {
        return Optional.of("the voter '%s' is named twice; name each voter once".formatted(voter));
      }
    }
    return Optional.empty();
  }

  /** Says what is wrong with an id, a type or a voter's name; empty if the name is valid. */
  public static Optional<String> flawOfName(String what, String name) {
    return Names.isValid(name, MAX_NAME, "._-")
        ? Optional.empty()
        : Optional.of(
            "the %s '%.100s' is not 1 to %d letters, digits, '.', '_' or '-'"
                .formatted(what, name, MAX_NAME));
  }
}
