package dev.mesh.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;

/**
 * A mapper that refuses trailing tokens only after a whole value. Jackson also refuses them after a
 * field whose deserializer calls {@code readValueAsTree}, as most hand-written ones do.
 */
final class NestingMapper extends JsonMapper {
  private static final long serialVersionUID = 1L;

  NestingMapper() {}

  private NestingMapper(NestingMapper original) {
    super(original);
  }

  @Override
  public JsonMapper copy() {
    return new NestingMapper(this);
  }

  @Override
  protected Object _readValue(DeserializationConfig config, JsonParser in, JavaType type)
      throws IOException {
    return super._readValue(
        in.hasCurrentToken()
            ? config.without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            : config,
        in,
        type);
  }
}
