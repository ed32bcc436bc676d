package dev.mesh.persistence.store;

import dev.mesh.protocols.MeshException;
import org.apiguardian.api.API;

/** A store cannot do what was asked. The message names the folder and says what to do. */
@API(status = API.Status.STABLE)
public class StoreException extends MeshException {
  private static final long serialVersionUID = 1L;

  public StoreException(String message) {
    super(message);
  }

  public StoreException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns false, because nobody knows what a failed write has left on the disk. */
  @Override
  public boolean outcomeKnown() {
    return false;
  }

  @Override
  public boolean isTemporary() {
    return false;
  }
}
