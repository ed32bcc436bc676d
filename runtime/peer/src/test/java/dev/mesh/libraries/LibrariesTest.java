package dev.mesh.libraries;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.libraries.Libraries.Library;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class LibrariesTest {
  @Test
  void acceptsTheOldestVersionsThatWork() {
    Libraries.checkPeer();
    Libraries.checkJackson(List.of(new Library("jackson-core", "2.19.0")));
    checkNetty("4.1.104.Final", "4.1.135.Final");
    checkNetty("4.2.9.Final", "4.1.135.Final");
  }

  @Test
  void namesTheVersionThatIsNeeded() {
    assertRefused(
        "jackson-core 2.9.10, but the mesh needs 2.19 or later",
        () -> Libraries.checkJackson(List.of(new Library("jackson-core", "2.9.10"))));
    assertRefused(
        "Netty/Common 4.1.99.Final, but the mesh needs 4.1.104 or later",
        () -> checkNetty("4.1.99.Final", "4.1.135.Final"));
  }

  @Test
  void refusesANewModuleOfNettyOnAnOldOne() {
    assertRefused(
        "import io.netty:netty-bom 4.2.9.Final", () -> checkNetty("4.1.135.Final", "4.2.9.Final"));
  }

  private static void checkNetty(String common, String buffer) {
    Libraries.checkNetty(
        List.of(new Library("Netty/Common", common), new Library("Netty/Buffer", buffer)));
  }

  private static void assertRefused(String expected, Executable check) {
    String message = assertThrows(IllegalStateException.class, check).getMessage();
    assertTrue(message.contains(expected), message);
  }

  @Test
  void namesTheInternalsThatPekkoLacks() {
    List<String> wanted =
        List.of(
            "actor.Cell#props:Props",
            "actor.Cell#props:String",
            "actor.Cell#gone:int",
            "actor.Gone#props:Props");
    String message =
        assertThrows(IllegalStateException.class, () -> PekkoInternals.check(wanted)).getMessage();
    assertTrue(
        message.contains(
            "Pekko %s, which lacks %s;"
                .formatted(
                    org.apache.pekko.Version.current(), String.join(", ", wanted.subList(1, 4)))),
        message);
  }
}
