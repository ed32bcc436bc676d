package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A committed list of what programs may rely on, one item on each line. Lines that begin with
 * {@code #} are comments. The archive {@code released.zip} beside the lists has their copies from
 * the latest release, so deleting a released line does not end its promise.
 *
 * @param mayAdd whether {@link #verify} adds new items to the file; it never removes one
 */
record SurfaceList(Path file, boolean mayAdd) {
  private static final String UPDATE = "mesh.surface.update";

  static SurfaceList named(String name) {
    return new SurfaceList(
        Path.of("src", "test", "resources", "surface", name + ".txt"), Boolean.getBoolean(UPDATE));
  }

  SortedSet<String> items() throws IOException {
    SortedSet<String> items = read(file);
    items.addAll(released());
    return items;
  }

  /** Returns the items of the latest release; none if the list is newer than that. */
  SortedSet<String> released() throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(file.resolveSibling("released.zip"))) {
      Path copy = zip.getPath(file.getFileName().toString());
      return Files.exists(copy) ? read(copy) : new TreeSet<>();
    }
  }

  private static SortedSet<String> read(Path list) throws IOException {
    SortedSet<String> items = new TreeSet<>(Files.readAllLines(list));
    items.removeIf(line -> line.isBlank() || line.startsWith("#"));
    return items;
  }

  /** Fails unless this build offers exactly the listed items. */
  void verify(Set<String> offered) throws IOException {
    SortedSet<String> listed = items();
    SortedSet<String> gone = without(listed, offered);
    SortedSet<String> added = without(offered, listed);
    if (mayAdd && !added.isEmpty()) {
      listed.addAll(added);
      List<String> comments =
          Files.readAllLines(file).stream().filter(line -> line.startsWith("#")).toList();
      Files.write(file, Stream.concat(comments.stream(), listed.stream()).toList());
      added.clear();
    }
    String breaks =
        "%s promises these items, which this build has removed or changed. Programs rely on them:"
            + " bring them back, as deprecated forwards if need be.";
    String news = "%s lacks these new items. To promise them, run this test with -D" + UPDATE;
    if (!gone.isEmpty() || !added.isEmpty()) {
      fail(section(breaks, gone) + section(news + "=true.", added));
    }
  }

  private String section(String title, Collection<String> items) {
    return items.isEmpty()
        ? ""
        : "\n" + title.replace("%s", file.toString()) + "\n  " + String.join("\n  ", items);
  }

  private static SortedSet<String> without(Set<String> all, Set<String> removed) {
    SortedSet<String> rest = new TreeSet<>(all);
    rest.removeAll(removed);
    return rest;
  }
}
