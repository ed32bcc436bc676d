package dev.mesh.task.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** The bodies of requests about tasks that are no records of the API. */
public final class Requests {
  private Requests() {}

  /** A signal with the {@link NewTask} that it may start. */
  public record SignalOrStart(
      @Wire.Required("{\"kind\":\"cart\"}") ObjectNode task, @Wire.Base64 Bytes value) {}

  /** A signal whose notes on types have a field of their own. */
  public record Signal(@Wire.Base64 Bytes value) {}

  /** A limit without its key. */
  public record LimitNumbers(int max, Optional<Duration> per) {}

  public record Retention(Optional<Duration> retention) {}

  /** The release whose rules a kind gets. */
  public record KindCompat(@Wire.Required("\"0.4\"") String release) {}

  /** A {@link TaskRepair}, or the wish for its plan. */
  @Wire.Sparse
  public record Repair(
      @Wire.Required("\"rerun\"") String action,
      String entry,
      String copy,
      String reason,
      boolean preview,
      Optional<String> check,
      @Wire.Sparse boolean force,
      Optional<Bytes> result,
      Optional<String> failure) {
    public static Repair of(TaskRepair it, boolean preview) {
      return new Repair(
          nameOf(it.ledgerAction()),
          it.entry(),
          it.copy(),
          it.reason(),
          preview,
          Optional.of(it.check()).filter(text -> !text.isEmpty()),
          it.isForced(),
          Optional.of(it.value()).filter(any -> it.ledgerAction() == Action.SUPPLY),
          Optional.of(it.value())
              .filter(any -> it.ledgerAction() == Action.SUPPLY_FAILURE)
              .map(Bytes::asUtf8));
    }

    private static String nameOf(Action action) {
      return switch (action) {
        case DROP_SIGNAL -> "dropSignal";
        case SUPPLY_FAILURE -> "supply";
        default -> Wire.text(action);
      };
    }

    public TaskRepair toRepair() {
      Action known =
          Stream.of(Action.values())
              .filter(it -> nameOf(it).equals(action))
              .findFirst()
              .orElseThrow(() ->
                  new WireException(
                      "'action' must be rerun, copy, dropSignal, redeliver, delete, supply or terminate, not \"%.100s\""
                          .formatted(action)));
      if (known.isSupply() && result.isPresent() == failure.isPresent()) {
        throw new WireException("a supply has one outcome; give either 'result' or 'failure'");
      } else if (!known.isSupply() && (result.isPresent() || failure.isPresent())) {
        throw new WireException(
            "the action \"%s\" supplies no outcome; leave out 'result' and 'failure'"
                .formatted(action));
      }
      TaskRepair repair =
          failure
              .map(it -> TaskRepair.supplyFailure(entry, it))
              .orElseGet(() -> TaskRepair.of(known, entry, result.orElse(Bytes.EMPTY)))
              .copy(copy)
              .reason(reason)
              .force(force);
      try {
        return check.map(repair::check).orElse(repair);
      } catch (IllegalArgumentException e) {
        throw new WireException(e.getMessage());
      }
    }
  }
}
