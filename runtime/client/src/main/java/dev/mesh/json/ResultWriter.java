package dev.mesh.json;

import java.lang.reflect.Type;
import java.util.Optional;
import org.apiguardian.api.API;

/** A handler's context that checks the result, and shows a loss on its task. */
@API(status = API.Status.INTERNAL)
public interface ResultWriter {
  /**
   * Writes a result.
   *
   * @param type the declared type, with which a {@code byte[]} travels as it is
   */
  byte[] resultAs(Object result, Optional<Type> type);

  /** Writes a result in any context, also in one that an application's test has made. */
  static byte[] write(Object context, Object result, Optional<Type> type) {
    return context instanceof ResultWriter it ? it.resultAs(result, type) : MeshJson.write(result);
  }
}
