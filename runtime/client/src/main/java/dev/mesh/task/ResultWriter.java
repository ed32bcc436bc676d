package dev.mesh.task;

import dev.mesh.json.MeshJson;
import java.lang.reflect.Type;
import java.util.Optional;
import org.apiguardian.api.API;

/** A context that checks the result of its handler, and shows a loss on its task. */
@API(status = API.Status.INTERNAL)
public interface ResultWriter {
  /**
   * Writes a result.
   *
   * @param type the declared type, with which a {@code byte[]} travels as it is
   */
  byte[] resultAs(Object result, Optional<Type> type);

  /** Writes a result in any context, also in one that an application's test has made. */
  static byte[] write(TaskContext task, Object result, Optional<Type> type) {
    return task instanceof ResultWriter it ? it.resultAs(result, type) : MeshJson.write(result);
  }
}
