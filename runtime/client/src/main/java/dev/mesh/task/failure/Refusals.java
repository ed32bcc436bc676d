package dev.mesh.task.failure;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Tells the permanent failures of the library from those of users' code. Handlers know both by one
 * class and the same fields, so the difference is kept here. Thread-safe.
 */
public final class Refusals {
  private static final Set<Throwable> MADE =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private static final String FIELD = "refusal";

  private Refusals() {}

  /** Returns the failure with which the library refuses a value or a call. */
  public static PermanentFailure of(String why) {
    return noted(new PermanentFailure(why));
  }

  public static PermanentFailure of(String why, Throwable cause) {
    return noted(new PermanentFailure(why, cause));
  }

  private static PermanentFailure noted(PermanentFailure refusal) {
    MADE.add(refusal);
    return refusal;
  }

  public static boolean isRefusal(Throwable failure) {
    return failure instanceof InvalidTaskException || MADE.contains(failure);
  }

  /** Returns a stored failure with a field that says that it is a refusal. */
  public static Bytes marked(Bytes entry) {
    return JsonValues.write(JsonValues.read(entry, ObjectNode.class).put(FIELD, true));
  }

  /** Returns the failure that was read from an entry, as a refusal if the entry is marked. */
  public static Throwable restored(Throwable failure, Bytes entry) {
    return failure instanceof PermanentFailure it
            && JsonValues.read(entry, ObjectNode.class).has(FIELD)
        ? noted(it)
        : failure;
  }
}
