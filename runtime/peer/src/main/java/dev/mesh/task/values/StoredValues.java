package dev.mesh.task.values;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Tasks;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * The large values of tasks, for callers that work with references. Thread-safe; nothing blocks.
 */
public interface StoredValues {
  /**
   * Returns tasks that take a reference as a reference, and leave those in answers alone. They
   * still store a large argument in pieces.
   */
  Tasks withReferences();

  /** Returns the feature level. Below level 2, nothing is a reference. */
  int level();

  /** Returns the feature level at which the mesh was founded. */
  int firstLevel();

  /**
   * Stores a value to which a task will refer.
   *
   * @param kind the kind of that task; empty text asks the ledger
   */
  CompletionStage<LargeValue> storeValue(String id, String kind, Bytes content);

  /** Stores a value whose name is known. {@code pieceAt} may read a file. */
  CompletionStage<LargeValue> storeValue(
      String id, String kind, LargeValue value, IntFunction<Bytes> pieceAt);

  CompletionStage<Bytes> readPiece(String id, LargeValue value, int index);

  /** Fails with {@code GONE} unless a task refers to a value. Needs feature level 3. */
  CompletionStage<?> findValue(String id, LargeValue value);

  /** Reads the value behind a reference of a task. Returns any other value as it is. */
  CompletionStage<Bytes> resolve(String id, Bytes value);

  /**
   * Runs work for a value of a task when the heap has room for it. The work must end by itself, and
   * must not call this method.
   */
  <T> CompletionStage<T> withRoom(String id, long bytes, Supplier<CompletionStage<T>> work);
}
