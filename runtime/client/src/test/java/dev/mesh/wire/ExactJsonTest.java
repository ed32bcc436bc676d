package dev.mesh.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ExactJsonTest {
  private final ObjectMapper mapper = ExactJson.newMapper();

  @Test
  void treesKeepTheTextOfNumbers() throws IOException {
    String json =
        "{\"a\":[99999999999999.99,1e400,1.10,-0.0,-0,0,1E+2,1e-9999999999,0.1,"
            + "123456789012345678901234567890,9007199254740993],\"b\":{\"c\":null,\"d\":true}}";
    assertEquals(json, mapper.readTree(json).toString());
    assertEquals(json, mapper.readValue(json, ObjectNode.class).deepCopy().toString());
    assertEquals(
        json, new String(mapper.writeValueAsBytes(mapper.readTree(json.getBytes(UTF_8))), UTF_8));
  }

  @Test
  void mapsKeepTheValueOfNumbers() throws IOException {
    String json = "{\"a\":[99999999999999.99,1E+400,1.10,123456789012345678901234567890]}";
    Map<?, ?> map = mapper.readValue(json, Map.class);
    assertEquals(json, mapper.writeValueAsString(map));
    assertEquals(json, mapper.valueToTree(map).toString());
    assertEquals(map, mapper.convertValue(mapper.readTree(json), Map.class));
  }

  @Test
  void numbersStillHaveValues() throws IOException {
    JsonNode numbers = mapper.readTree("[1.10,1e3,1e400,-0]");
    assertEquals(1.1, numbers.get(0).asDouble());
    assertEquals(1000, numbers.get(1).asInt());
    assertEquals(false, numbers.get(2).canConvertToLong());
    assertEquals(true, numbers.get(3).isIntegralNumber());
    String usual = "[1,2.5,12345678901,null]";
    assertEquals(new ObjectMapper().readTree(usual), mapper.readTree(usual));
  }

  @Test
  void bytesKeepALoneSurrogate() throws IOException {
    String json = "\"a\\uD800b\"";
    assertEquals(json, new String(mapper.writeValueAsBytes(mapper.readTree(json)), UTF_8));
  }

  @Test
  void refusesBrokenJson() {
    for (String json : List.of("[1,", "{\"a\":", "{\"a\":1", "[".repeat(100_000), "[1]")) {
      assertThrows(JsonProcessingException.class, () -> mapper.readValue(json, ObjectNode.class));
    }
  }
}
