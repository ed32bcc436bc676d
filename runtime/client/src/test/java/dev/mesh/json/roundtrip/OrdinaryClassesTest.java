package dev.mesh.json.roundtrip;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.mesh.json.MeshJson;
import dev.mesh.json.roundtrip.WrittenValue.Classes;
import java.io.IOException;
import java.lang.reflect.Type;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Classes that were not written for the mesh: each arrives, unless it would really change. */
class OrdinaryClassesTest {
  private static WrittenValue write(Object value, Type type, Classes classes) {
    return WrittenValue.of(value, Optional.of(type), classes);
  }

  private static Optional<String> lossOf(Object value) {
    return write(value, value.getClass(), Classes.KEPT).loss().map(Loss::path);
  }

  @JsonPropertyOrder({"early", "lines"})
  public static final class Invoice {
    public List<String> lines;
    private final List<String> hidden = new ArrayList<>();

    public List<String> getEarly() {
      return List.copyOf(lines);
    }

    public List<String> getLabels() {
      return lines.stream().map(it -> it + "!").toList();
    }

    public List<String> getItems() {
      return lines;
    }

    public Set<String> getDistinct() {
      return Set.copyOf(lines);
    }

    public Map<String, Integer> getCounts() {
      return Map.of("lines", lines.size());
    }

    public List<Comparable<String>> getAbstract() {
      return new ArrayList<>(lines);
    }

    public List<String> getNotes() {
      return hidden;
    }
  }

  public static final class Guarded {
    private final List<String> hidden = new ArrayList<>();
    private final transient List<String> view = Collections.unmodifiableList(hidden);

    public List<String> getNotes() {
      return view;
    }
  }

  @Test
  void skipsComputedCollectionsAndFillsTheOthers() {
    Invoice invoice = new Invoice();
    invoice.lines = List.of("lamp");
    invoice.getNotes().add("fragile");
    assertEquals(Optional.empty(), lossOf(invoice));
    assertThrows(
        IllegalArgumentException.class,
        () -> MeshJson.read("{\"notes\":[{}]}".getBytes(UTF_8), Invoice.class));

    Guarded guarded = new Guarded();
    guarded.hidden.add("fragile");
    assertEquals(Optional.of("hidden"), lossOf(guarded));
  }

  /** Has getters that show what the fields lack, as a mock does. */
  public static final class Problem {
    private String title;
    private int status;

    public String getTitle() {
      return title == null ? "untitled" : title.strip();
    }

    public int getStatus() {
      return status == 0 ? 500 : status;
    }
  }

  @Test
  void aGetterMayFillAnEmptyFieldButNotChangeAnother() {
    Problem problem = new Problem();
    assertEquals(Optional.empty(), lossOf(problem));
    problem.title = " padded ";
    assertEquals(Optional.of("title"), lossOf(problem));
  }

  static final class TreeReader extends JsonDeserializer<String> {
    @Override
    public String deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return in.<JsonNode>readValueAsTree().asText();
    }
  }

  record Coded(@JsonDeserialize(using = TreeReader.class) String code, int count) {}

  @Test
  void aDeserializerMayReadItsFieldAsATree() throws IOException {
    assertEquals(Optional.empty(), lossOf(new Coded("a", 1)));
    assertEquals(
        "a", MeshJson.newMapper().copy().readValue("{\"code\":\"a\"}", Coded.class).code());
    assertThrows(
        IllegalArgumentException.class, () -> MeshJson.read("{} 1".getBytes(UTF_8), Coded.class));
  }

  private static Map<String, Object> row(Object value) {
    Map<String, Object> row = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    row.put("ID", value);
    return Collections.unmodifiableMap(row);
  }

  @Test
  void onlyTheResultOfAStepHasDetails() {
    assertEquals("{\"ID\":1}", write(row(1), Map.class, Classes.KEPT).bytes().asUtf8());
    Timestamp time = Timestamp.valueOf("2027-03-01 00:00:00.123456");
    assertTrue(lossOf(time).isPresent());

    byte[] rows = write(List.of(row(time)), Object.class, Classes.DETAILED).bytes().toArray();
    assertEquals(time, ((Map<?, ?>) MeshJson.read(rows, List.class).get(0)).get("id"));
  }

  @Test
  void aPlainMapBesideARowKeepsItsLookup() {
    assertFalse(
        write(List.of(row(1), Map.of("ID", 2)), Object.class, Classes.DETAILED).hasClasses());
  }
}
