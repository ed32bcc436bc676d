package dev.mesh.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WireTest {
  enum Mode {
    READ_ONLY,
    OPEN
  }

  record Part(Bytes value, Optional<Mode> mode) {}

  record Whole(
      @Wire.Name("n") long number,
      @Wire.Sparse boolean flag,
      Duration time,
      @Wire.Flat Part own,
      List<Part> parts,
      Map<String, Integer> counts,
      @Wire.Sparse JsonNode any) {}

  private static JsonNode json(String text) throws IOException {
    return ExactJson.newMapper().readTree(text.replace('\'', '"'));
  }

  @Test
  void writesWhatItHasRead() throws IOException {
    JsonNode json =
        json(
            "{'n':9007199254740993,'flag':true,'time':'PT1S','value':'ä','mode':'read-only','parts':[{'valueBase64':'/w=='}],'counts':{'b':1,'a':2},'any':[1.10,-0,1e400]}");
    assertEquals(json.toString(), Wire.write(Wire.parse("it", json, Whole.class)).toString());
  }

  @Test
  void anAnswerMayLackFieldsAndHaveOthers() throws IOException {
    Whole read = Wire.read(json("{'later':1,'time':null,'parts':[{'later':2}]}"), Whole.class);
    assertEquals(
        json("{'n':0,'time':'PT0S','value':'','parts':[{'value':''}],'counts':{}}").toString(),
        Wire.write(read).toString());
  }

  @Test
  void aRequestMayNotHaveOtherFieldsAtAnyDepth() throws IOException {
    JsonNode json = json("{'parts':[{'mdoe':'open'}]}");
    assertEquals(
        "'parts' has no field 'mdoe'; did you mean 'mode'?",
        assertThrows(WireException.class, () -> Wire.parse("it", json, Whole.class)).getMessage());
  }
}
