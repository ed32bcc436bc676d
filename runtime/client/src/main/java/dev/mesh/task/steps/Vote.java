package dev.mesh.task.steps;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * A question that some of several people or agents must approve. Immutable.
 *
 * <pre>{@code
 * Vote refund = Vote.of("Refund 420 euros?", 2, List.of("ada", "bob", "eve"), Duration.ofDays(3));
 * mesh.workflows().handle(Kind.workflow("refund", Void.class, Boolean.class),
 *     (none, steps) -> steps.vote("approval", refund).isApproved());
 * }</pre>
 */
public final class Vote {
  /** The built-in kind of the child that holds a vote. */
  public static final String KIND = WorkerCall.Wanted.VOTE_KIND;

  /** How a vote has ended. */
  public enum Status {
    @JsonProperty("approved")
    APPROVED,
    /** So many have said no that too few are left. */
    @JsonProperty("rejected")
    REJECTED,
    @JsonProperty("expired")
    EXPIRED
  }

  /**
   * The end of a vote.
   *
   * @param decision the id of the decision
   * @param votes whether each voter who has answered in time has approved
   */
  public record Result(Status status, String decision, Map<String, Boolean> votes) {
    @JsonIgnore
    public boolean isApproved() {
      return status == Status.APPROVED;
    }
  }

  /** The payload of the child. */
  @API(status = API.Status.INTERNAL)
  public record Payload(String question, List<String> voters, int needed, long withinMillis) {}

  private final Payload payload;

  private Vote(Payload payload) {
    this.payload = payload;
  }

  /**
   * Returns a vote that is approved once {@code needed} voters agree, and expires after {@code
   * within}. The bounds are those of a decision.
   *
   * @throws IllegalArgumentException if the vote could never be approved, or names a voter twice
   */
  public static Vote of(String question, int needed, List<String> voters, Duration within) {
    Objects.requireNonNull(question, "the vote's question is null");
    if (needed < 1 || needed > voters.size() || Set.copyOf(voters).size() < voters.size()) {
      throw new IllegalArgumentException(
          "the vote needs %d of %s; name each voter once, and ask for at least 1 and at most all"
              .formatted(needed, voters));
    } else if (within.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException(
          "the vote expires after %s; give the voters some time".formatted(within));
    }
    return new Vote(
        new Payload(question, List.copyOf(voters), needed, TimeUnit.MILLISECONDS.convert(within)));
  }

  @API(status = API.Status.INTERNAL)
  public Payload payload() {
    return payload;
  }
}
