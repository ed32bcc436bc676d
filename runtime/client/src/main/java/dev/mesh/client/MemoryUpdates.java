package dev.mesh.client;

import dev.mesh.json.merge.UnknownFields;
import dev.mesh.release05.Origins;
import org.apiguardian.api.API;

/** Writes the typed updates of the shared memory, at a client or at a peer. */
@API(status = API.Status.INTERNAL)
public final class MemoryUpdates {
  private MemoryUpdates() {}

  /** Writes the next value of an entry, with the stored fields that its type does not know. */
  public static <T> byte[] writeOver(byte[] stored, Class<T> type, T next) {
    return new UnknownFields(Origins::match).writeOver(stored, type, next);
  }
}
