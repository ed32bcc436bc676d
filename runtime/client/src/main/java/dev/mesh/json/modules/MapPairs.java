package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** Reads a map from a list of pairs, as TypeScript writes a {@code Map} whose keys are no names. */
final class MapPairs extends DeserializationProblemHandler {
  @Override
  public Object handleUnexpectedToken(
      DeserializationContext context, JavaType type, JsonToken token, JsonParser in, String message)
      throws IOException {
    if (!type.isMapLikeType() || token != JsonToken.START_ARRAY) {
      return NOT_HANDLED;
    }
    Set<String> keys = new HashSet<>();
    TokenBuffer entries = context.bufferForInputBuffering(in);
    entries.writeStartObject();
    while (in.nextToken() == JsonToken.START_ARRAY) {
      if (in.nextToken() == JsonToken.END_ARRAY) {
        return NOT_HANDLED;
      }
      String key =
          in.currentToken().isScalarValue() ? in.getText() : context.readTree(in).toString();
      if (!keys.add(key) || in.nextToken() == JsonToken.END_ARRAY) {
        return NOT_HANDLED;
      }
      entries.writeFieldName(key);
      entries.copyCurrentStructure(in);
      if (in.nextToken() != JsonToken.END_ARRAY) {
        return NOT_HANDLED;
      }
    }
    entries.writeEndObject();
    return in.hasToken(JsonToken.END_ARRAY) && !keys.isEmpty()
        ? context.readValue(entries.asParserOnFirstToken(), type)
        : NOT_HANDLED;
  }
}
