package dev.mesh.json;

import dev.mesh.protocols.Bytes;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apiguardian.api.API;

/** Warns of bytes that are given to a call for objects, and so travel in Base64. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class EncodedBytes {
  private static final System.Logger LOG = System.getLogger(MeshJson.class.getName());
  private static final Set<String> WARNED_CALLS = ConcurrentHashMap.newKeySet();

  private EncodedBytes() {}

  /** Warns if a value is bytes, once in this JVM for each call of the API. */
  public static void warnOnce(Object value, String call, String remedy) {
    if ((value instanceof byte[] || value instanceof Bytes) && WARNED_CALLS.add(call)) {
      LOG.log(
          Level.WARNING,
          "%s has got bytes, and sends them as JSON, which is Base64 in quotes. Unless they are read as byte[].class, %s."
              .formatted(call, remedy));
    }
  }
}
