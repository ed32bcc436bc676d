package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.util.List;
import org.apiguardian.api.API;

/**
 * A peer's answer as a record, see {@link Wire}.
 *
 * <pre>{@code
 * Reply<Lease> lease = Reply.of(client.post(path, Wire.write(request)), Lease.class);
 * }</pre>
 *
 * @param json the answer as it came, with the fields that this build does not know
 */
@API(status = API.Status.INTERNAL)
public record Reply<T>(T value, JsonNode json) {

  /**
   * Reads an object. Fails with a {@link ClientException} if it does not have the record's form.
   */
  public static <T extends Record> Reply<T> of(JsonNode json, Class<T> type) {
    try {
      return new Reply<>(Wire.read(json, type), json);
    } catch (WireException e) {
      throw ClientException.unknownOutcome(
          "the peer's answer cannot be read (%s); use a client of the peer's release"
              .formatted(e.getMessage()));
    }
  }

  /** Reads each object of an array. */
  public static <T extends Record> List<Reply<T>> each(JsonNode array, Class<T> type) {
    return array.valueStream().map(it -> of(it, type)).toList();
  }
}
