package dev.mesh.persistence.store;

/** A read has met bytes that do not match their checksum, so reading again cannot help. */
public final class DamagedRowException extends StoreException {
  private static final long serialVersionUID = 1L;

  DamagedRowException(String message, Throwable cause) {
    super(message, cause);
  }
}
