package dev.mesh.surface;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SurfaceListTest {
  private static final String LISTED = "# a comment\nb\nd\n";

  private Path file;

  @BeforeEach
  void write(@TempDir Path folder) throws IOException {
    file = Files.writeString(folder.resolve("list.txt"), LISTED);
    Path archive = folder.resolve("released.zip");
    try (FileSystem zip = FileSystems.newFileSystem(archive, Map.of("create", "true"))) {
      Files.writeString(zip.getPath("list.txt"), "b\n");
    }
  }

  @Test
  void onlyAnUnreleasedItemCanBeWithdrawn() throws IOException {
    Files.writeString(file, "");
    new SurfaceList(file, false).verify(Set.of("b"));
    assertHas("if need be.\n  b", failure(false, Set.of()));
  }

  @Test
  void namesRemovedAndNewItems() throws IOException {
    new SurfaceList(file, false).verify(Set.of("b", "d"));
    assertHas("if need be.\n  d", failure(false, Set.of("b")));
    assertHas("-Dmesh.surface.update=true.\n  c", failure(false, Set.of("b", "c", "d")));
    assertEquals(LISTED, Files.readString(file));
  }

  @Test
  void anUpdateAddsItemsAndRemovesNone() throws IOException {
    assertHas("if need be.\n  d", failure(true, Set.of("b", "c")));
    assertEquals("# a comment\nb\nc\nd\n", Files.readString(file));
  }

  private String failure(boolean mayAdd, Set<String> offered) {
    return assertThrows(AssertionError.class, () -> new SurfaceList(file, mayAdd).verify(offered))
        .getMessage();
  }
}
