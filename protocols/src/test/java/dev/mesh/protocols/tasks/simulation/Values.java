package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** The large values that callers and handlers have made, and what the ledgers must do for them. */
final class Values {
  /** A ledger keeps an uploaded value for so long, also if no task uses it. */
  private static final long UPLOAD_MILLIS = 600_000;

  /** A value of this size costs a history at level 3 as much as any longer one. */
  static final int LONGEST_REFERENCE = 128;

  private static final int PIECE_BYTES = 256 * 1024;

  /** The text of a large value is at most this long, and spaces follow it. */
  private static final int TEXT_BYTES = 60;

  private final World world;
  private final SeededRandom draws;

  /** The contents by their references. */
  private final Map<Bytes, Bytes> contents = new HashMap<>();

  /** When a ledger has last stored a piece of each value that nobody has used, by its clock. */
  private final Map<Bytes, Long> unusedSince = new HashMap<>();

  private final Set<Bytes> used = new HashSet<>();

  /** The small values by the references that a ledger gives them if their history is full. */
  private final Map<Bytes, Bytes> overflowing = new HashMap<>();

  /** The values that a ledger may lack: a piece was left out or refused, or they were dropped. */
  private final Set<Bytes> incomplete = new HashSet<>();

  private boolean hasSeveralPieces;

  Values(World world) {
    this.world = world;
    this.draws = world.draws;
  }

  /** Returns a value as it is, or the reference of a large value that begins like it. */
  Bytes inlineOrLarge(Bytes value) {
    boolean mayLackRoom = world.scenario.has(Feature.SMALL_DISK) && !world.hasFaults();
    if (mayLackRoom || !world.chance(Feature.LARGE_VALUES, 30)) {
      return value;
    }
    int length =
        draws.below(400) < 4 ? PIECE_BYTES + draws.below(2) : draws.pick(List.of(100, 400));
    hasSeveralPieces |= length >= PIECE_BYTES;
    String text = beginningOf(value);
    Bytes content = Bytes.utf8(text + " ".repeat(length - text.length()));
    Bytes reference = LargeValue.of(content).reference();
    contents.put(reference, content);
    return reference;
  }

  boolean hasSeveralPieces() {
    return hasSeveralPieces;
  }

  /** Returns the beginning of a value, or of the content behind a reference. */
  String beginningOf(Bytes value) {
    Bytes content = contents.getOrDefault(value, value);
    return content.slice(0, Math.min(TEXT_BYTES, content.length())).asUtf8();
  }

  /** Returns the length of the content behind a reference; 0 for any other value. */
  int largeBytes(Bytes value) {
    return contents.isEmpty() ? 0 : contents.getOrDefault(value, Bytes.EMPTY).length();
  }

  /** Returns a value as it was sent, although its history may have a reference in its place. */
  Bytes asSent(Bytes value) {
    boolean hasOverflowed = overflowing.containsKey(value) && !contents.containsKey(value);
    world.coverage.addIf(hasOverflowed, Situation.OVERFLOW);
    return hasOverflowed ? overflowing.get(value) : value;
  }

  // ---- calls

  /** Uploads the large ones among some values. The action runs even if a piece is missing. */
  void upload(SimulatedPeer peer, String id, String kind, List<Bytes> values, Runnable then) {
    Set<LargeValue.Piece> left = new LinkedHashSet<>();
    for (Bytes value : values) {
      for (int index = 0; index * PIECE_BYTES < largeBytes(value); index++) {
        if (world.hasFaults() && draws.chance(3)) {
          incomplete.add(value);
        } else {
          left.add(LargeValue.referredBy(value).orElseThrow().piece(contents.get(value), index));
        }
      }
    }
    if (left.isEmpty()) {
      then.run();
      return;
    }
    for (LargeValue.Piece piece : left) {
      world.callers.call(
          peer,
          world.ledgerOf(id),
          number -> new ContentCall.PutPiece(number, id, kind, piece),
          answer -> {
            if (answer instanceof Answer.Refused) {
              incomplete.add(piece.value().reference());
            }
            left.remove(piece);
            if (left.isEmpty()) {
              then.run();
            }
          });
    }
  }

  /**
   * Reads all pieces of a value of a task, if that value is large.
   *
   * @param isKept says whether the task still has the value
   */
  void download(String id, Bytes value, BooleanSupplier isKept) {
    Bytes content = contents.getOrDefault(value, overflowing.getOrDefault(value, Bytes.EMPTY));
    if (!content.isEmpty() && world.isAtLevel3()) {
      world.callers.call(
          id,
          number ->
              new ContentCall.FindValue(number, id, LargeValue.referredBy(value).orElseThrow()),
          answer ->
              assertTrue(
                  answer instanceof Answer.Taken || !isKept.getAsBoolean(),
                  () -> "task %s does not show its value %s".formatted(id, value.asUtf8())),
          answer -> {});
    }
    for (int at = 0; at < content.length(); at += PIECE_BYTES) {
      int index = at / PIECE_BYTES;
      Bytes piece = content.slice(at, Math.min(PIECE_BYTES, content.length() - at));
      world.callers.call(
          id,
          number ->
              new ContentCall.GetPiece(number, LargeValue.referredBy(value).orElseThrow(), index),
          answer -> {
            world.coverage.addIf(index > 0, Situation.SECOND_PIECE);
            assertTrue(
                answer instanceof Answer.Value it
                    ? it.bytes().equals(piece)
                    : !isKept.getAsBoolean(),
                () -> "task %s lacks its value %s".formatted(id, value.asUtf8()));
          },
          answer -> {});
    }
  }

  // ---- the log

  void stored(LargeValue value, long now) {
    unusedSince.put(value.reference(), now);
  }

  /** Notes that a ledger has accepted a value for a task. */
  void used(Bytes value) {
    if (largeBytes(value) > 0) {
      used.add(value);
    } else if (value.length() > LONGEST_REFERENCE) {
      Bytes reference = LargeValue.of(value).reference();
      overflowing.put(reference, value);
      used.add(reference);
    }
  }

  void dropped(LargeValue value, long now) {
    Bytes reference = value.reference();
    assertTrue(
        used.contains(reference) || now >= unusedSince.get(reference) + UPLOAD_MILLIS,
        () -> "the upload of " + value + " is dropped early");
    incomplete.add(reference);
  }

  /** Returns whether a ledger may refuse one of these values because it lacks the content. */
  boolean mayLackAny(List<Bytes> values) {
    return values.stream().anyMatch(incomplete::contains);
  }

  /** Returns the values that a report of a run brings. */
  static List<Bytes> in(Result report) {
    List<Bytes> values = new ArrayList<>();
    values.add(
        report.outcome() == Outcome.CONTINUED
            ? Continuation.fromBytes(report.output()).payload()
            : report.output());
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.Store it) {
        values.add(it.value());
      } else if (command instanceof StepCommand.StartChild it) {
        values.add(it.content().payload());
      }
    }
    return values;
  }
}
