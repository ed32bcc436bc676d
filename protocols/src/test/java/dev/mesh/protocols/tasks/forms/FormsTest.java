package dev.mesh.protocols.tasks.forms;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class FormsTest {
  enum Size {
    SMALL,
    LARGE
  }

  record Own(int value) {
    void writeTo(BinaryWriter out) {
      out.u8(value);
    }

    static Own readFrom(BinaryReader in) {
      return new Own(in.u8());
    }
  }

  record Part(String name, Optional<Size> size) {}

  sealed interface Message {}

  @Code(7)
  record Order(
      long number,
      List<Part> parts,
      Set<String> labels,
      Map<String, Own> owners,
      boolean isUrgent,
      double share)
      implements Message {}

  @Code(200)
  record Stop(Own by) implements Message {}

  private final Family<Message> messages =
      new Family<>(Message.class, new Forms(), code -> new IllegalStateException("code " + code));

  private Bytes bytesOf(Message message) {
    BinaryWriter out = new BinaryWriter(8);
    messages.write(message, out);
    return out.done();
  }

  @Test
  void aMessageIsItsCodeAndItsComponentsInTheirOrder() {
    Order order =
        new Order(
            5,
            List.of(new Part("nut", Optional.of(Size.LARGE))),
            new LinkedHashSet<>(List.of("z", "a")),
            Map.of("ada", new Own(9)),
            true,
            0.5);
    BinaryWriter expected = new BinaryWriter(8).u8(7).i64(5);
    expected.i32(1).text("nut").flag(true).u8(1);
    expected.texts(List.of("z", "a"));
    expected.i32(1).text("ada").u8(9);
    expected.flag(true).i64(Double.doubleToLongBits(0.5));

    assertEquals(expected.done(), bytesOf(order));
    Order read = (Order) BinaryReader.readWhole(expected.done(), messages::read);
    assertEquals(order, read);
    assertEquals(List.of("z", "a"), List.copyOf(read.labels()));
  }

  @Test
  void aReaderGetsTheErrorsOfTheFamilyAndOfOwnForms() {
    Bytes unknown = new BinaryWriter(8).u8(8).done();
    Bytes cut = bytesOf(new Stop(new Own(1))).slice(0, 1);

    assertEquals(
        "code 8",
        assertThrows(IllegalStateException.class, () -> messages.read(new BinaryReader(unknown)))
            .getMessage());
    assertThrows(MalformedException.class, () -> messages.read(new BinaryReader(cut)));
  }

  record OnlyWritten(int value) {
    void writeTo(BinaryWriter out) {
      out.u8(value);
    }
  }

  record Formless(Object value) {}

  sealed interface Clash {}

  @Code(1)
  record One() implements Clash {}

  @Code(1)
  record Other() implements Clash {}

  @Test
  void refusesDeclarationsThatHaveNoClearForm() {
    assertRefused("needs both", () -> new Forms().of(OnlyWritten.class));
    assertRefused("java.lang.Object has no binary form", () -> new Forms().of(Formless.class));
    assertRefused(
        "both have the code 1",
        () -> new Family<>(Clash.class, new Forms(), code -> new IllegalStateException()));
  }

  private static void assertRefused(String reason, Executable declaration) {
    String message = assertThrows(IllegalArgumentException.class, declaration).getMessage();
    assertTrue(message.contains(reason), message);
  }
}
