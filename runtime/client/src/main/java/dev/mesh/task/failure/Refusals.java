package dev.mesh.task.failure;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Tells the permanent failures of the library from those of users' code. Handlers and stored
 * histories know both by one class and the same fields, so the difference is kept here.
 * Thread-safe.
 */
public final class Refusals {
  private static final Set<Throwable> MADE =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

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
}
