package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.ExactJson;
import dev.mesh.wire.TypeFields;
import dev.mesh.wire.TypeNotes;
import dev.mesh.wire.Wire;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Sends notes on types in {@link TypeFields} while the mesh says that it reads them. The rest of
 * the client knows only stored bytes. Thread-safe.
 */
final class TypeForms {
  /** The body of any other route may be a user's own JSON. */
  private static final Pattern WITH_VALUES =
      Pattern.compile(
          "/v1/(work(/reports)?|schedules/[^/?]+|tasks(/[^/?]+/(steps|result|passes|signals/[^/?]+/start))?)(\\?.*)?");

  private static final Pattern SIGNAL = Pattern.compile("/v1/tasks/[^/?]+/signals/[^/?]+(\\?.*)?");

  private volatile boolean takesFields;

  String write(String path, JsonNode body) {
    Optional<JsonNode> split = takesFields ? TypeFields.split(body) : Optional.empty();
    return ExactJson.text(split.filter(any -> WITH_VALUES.matcher(path).matches()).orElse(body));
  }

  /** Returns the body for {@link TypeFields#WITH_TYPES}; empty if the bytes go as they are. */
  Optional<String> wrapSignal(String path, Bytes value) {
    return takesFields && TypeNotes.split(value).isPresent() && SIGNAL.matcher(path).matches()
        ? TypeFields.split(Wire.write(new Requests.Signal(value))).map(ExactJson::text)
        : Optional.empty();
  }

  void answered(HttpResponse<?> response) {
    takesFields = response.headers().firstValue(TypeFields.HEADER).isPresent();
  }
}
