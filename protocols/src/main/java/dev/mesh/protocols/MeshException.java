package dev.mesh.protocols;

import org.apiguardian.api.API;

/**
 * The base of all exceptions of the mesh's API. The message says what is wrong and what to do.
 *
 * <pre>{@code
 * if (!failure.outcomeKnown()) {
 *   // The call may have taken effect: read first, or repeat the call under the same id.
 * } else if (failure.isTemporary()) {
 *   // Nothing was done, and the same call may succeed later.
 * }
 * }</pre>
 *
 * <p>A failed stage has this exception as the cause of its {@code CompletionException}.
 */
@API(status = API.Status.STABLE)
public abstract class MeshException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  protected MeshException(String message) {
    super(message);
  }

  protected MeshException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns false if the mesh may have carried out the call, or may still do so. */
  public abstract boolean outcomeKnown();

  /** Returns whether the same call may succeed later, without a change by the caller. */
  public abstract boolean isTemporary();
}
