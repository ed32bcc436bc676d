package dev.mesh.cli.start;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.CliException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class NewProjectTest {
  private static final Libraries SOURCES = new Libraries(Path.of(".."));

  @TempDir Path folder;

  @Test
  void quotesUntidyNamesForTheShell() throws IOException {
    NewProject project =
        new NewProject(Template.named("TypeScript"), folder.resolve("new/-Ada's $1"));
    project.write(SOURCES);
    assertTrue(Files.exists(project.folder().resolve("vendor/mesh-coordinator/src/index.ts")));
    String text = project.instructions("/my tools/mesh");
    assertTrue(text.contains("cd '%s/new/-Ada'\\''s $1'\n".formatted(folder)), text);
    assertTrue(text.contains("'/my tools/mesh' up\n"), text);
  }

  @Test
  void writesBesideOtherFilesAndThroughALink(@TempDir Path other) throws IOException {
    Path notes = Files.writeString(folder.resolve("notes"), "mine");
    writePython(Files.createSymbolicLink(other.resolve("link"), folder));
    assertTrue(Files.exists(folder.resolve("mesh/testing/__init__.py")));
    assertEquals("mine", Files.readString(notes));
  }

  @Test
  void writesNothingIfANameIsTaken() throws IOException {
    Path mine = Files.writeString(folder.resolve("orders.py"), "mine");
    assertRefused("already has orders.py", () -> writePython(folder));
    assertRefused("is not a folder", () -> writePython(mine));
    assertRefused("cannot write the project", () -> writePython(mine.resolve("below")));
    assertEquals("mine", Files.readString(mine));
    assertArrayEquals(new String[] {"orders.py"}, folder.toFile().list());
  }

  @Test
  void aBrokenLinkTakesItsName() throws IOException {
    Files.createSymbolicLink(folder.resolve("mesh"), folder.resolve("missing"));
    assertRefused("already has mesh", () -> writePython(folder));
  }

  @Test
  void writesNothingWithoutTheLibrary() {
    for (Template template : Template.values()) {
      NewProject project = new NewProject(template, folder.resolve("orders"));
      assertRefused("unpack the whole package", () -> project.write(new Libraries(folder)));
      assertFalse(Files.exists(project.folder()));
    }
  }

  @Test
  void refusesNamesThatCannotWork() {
    assertRefused("no template 'go'", () -> Template.named("go"));
    assertRefused("choose 3.5 or 4", () -> SpringBoot.named("2.7"));
    assertRefused("is empty", () -> new NewProject(Template.JAVA, Path.of("")));
    assertRefused("percent sign", () -> new NewProject(Template.SPRING, folder.resolve("100%")));
    assertRefused("percent sign", () -> new NewProject(Template.PEKKO, folder.resolve("100%")));
    assertRefused("without a colon", () -> new NewProject(Template.JAVA, folder.resolve("a:b")));
  }

  private static void writePython(Path target) {
    new NewProject(Template.PYTHON, target).write(SOURCES);
  }

  private static void assertRefused(String reason, Executable call) {
    String message = assertThrows(CliException.class, call).getMessage();
    assertTrue(message.contains(reason), message);
  }
}
