package dev.mesh.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Objects;

/** The options of a {@link Pass}, which the mesh checks. Immutable: each method returns a copy. */
public final class PassOptions {
  /** The options of a pass for 15 minutes and for pages of any origin. */
  public static final PassOptions DEFAULT = new PassOptions(MeshClient.MAPPER.createObjectNode());

  private final ObjectNode fields;

  private PassOptions(ObjectNode fields) {
    this.fields = fields;
  }

  /** Sets how long the pass is valid: 1 second to 30 days. */
  public PassOptions ttl(Duration value) {
    return with("ttl", value);
  }

  /** Names the only origin whose pages may use the pass, like {@code https://shop.example.org}. */
  public PassOptions origin(String value) {
    return with("origin", value);
  }

  /** Sets the signal's id. Of the passes with one signal and id, only the first used one counts. */
  public PassOptions signalId(String value) {
    return with("signalId", value);
  }

  /** Sets the text on the button that sends the signal's value. */
  public PassOptions label(String value) {
    return with("label", value);
  }

  private PassOptions with(String name, Object value) {
    Objects.requireNonNull(value, () -> "the %s of the pass is null".formatted(name));
    return new PassOptions(toJson().put(name, value.toString()));
  }

  ObjectNode toJson() {
    return fields.deepCopy();
  }
}
