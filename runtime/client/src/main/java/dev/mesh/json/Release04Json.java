package dev.mesh.json;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Optional;
import org.apiguardian.api.API;

/** Writes values as release 0.4 did, to recognize a payload that it has submitted. */
@API(status = API.Status.INTERNAL)
public final class Release04Json {
  private static final ObjectMapper MAPPER = MeshJson.asInRelease04(JsonMapper.builder()).build();

  private Release04Json() {}

  /** Returns what the default mapper of 0.4 wrote for the value behind some JSON. */
  public static Optional<byte[]> formOf(byte[] json, Type type) {
    try {
      return Optional.of(MAPPER.writeValueAsBytes(MeshJson.read(json, type)));
    } catch (IOException | IllegalArgumentException hadNone) {
      return Optional.empty();
    }
  }
}
