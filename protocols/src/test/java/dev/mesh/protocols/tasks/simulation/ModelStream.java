package dev.mesh.protocols.tasks.simulation;

import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The text and the replies of a task. A task that a signal starts again goes on with them. */
final class ModelStream {
  private record Chunk(String step, long token, Bytes data) {}

  /** The reply to the signal with an id. */
  record Reply(ModelTask.Signal request, Bytes value) {}

  /** The replies, oldest first. */
  final List<Reply> replies = new ArrayList<>();

  // The text from before the task has last started afresh, and the text since.
  private final List<Chunk> earlier = new ArrayList<>();
  private final List<Chunk> recent = new ArrayList<>();
  private final Set<Chunk> emitted = new HashSet<>();
  private final Set<String> withoutResult = new HashSet<>();

  /** Counts all chunks and replies so far. */
  int events() {
    return emitted.size() + replies.size();
  }

  /** Returns the chunks that readers must show. */
  List<Bytes> text() {
    return Stream.concat(earlier.stream(), recent.stream()).map(Chunk::data).toList();
  }

  /** Adds a chunk, and returns whether the chunk is new. */
  boolean emit(String step, long token, Bytes data) {
    Chunk chunk = new Chunk(step, token, data);
    boolean isNew = emitted.add(chunk);
    if (isNew) {
      keepOnly(step, token);
      recent.add(chunk);
      withoutResult.add(step);
    }
    return isNew;
  }

  /** Withdraws what other runs have emitted in a step. Empty text means outside all steps. */
  void keepOnly(String step, long token) {
    recent.removeIf(it -> it.step().equals(step) && it.token() != token);
  }

  /** Notes that a step has its result. */
  void finish(String step, long token) {
    keepOnly(step, token);
    withoutResult.remove(step);
  }

  /**
   * Notes that a run has completed the task, or has started it afresh.
   *
   * @param isAtLevel3 whether only the steps with a result keep their text
   */
  void conclude(long token, boolean isAtLevel3) {
    finish("", token);
    recent.removeIf(it -> isAtLevel3 && withoutResult.contains(it.step()));
  }

  /** Withdraws the text of all other steps. */
  void keepSteps(Set<String> steps) {
    recent.removeIf(it -> !steps.contains(it.step()));
  }

  /** Keeps the text for good, because the task starts afresh after this run. */
  void startAfresh(long token, boolean isAtLevel3) {
    conclude(token, isAtLevel3);
    earlier.addAll(recent);
    recent.clear();
  }
}
