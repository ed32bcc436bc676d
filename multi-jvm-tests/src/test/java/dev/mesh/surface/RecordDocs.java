package dev.mesh.surface;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the Javadoc of records from the sources of all modules. */
final class RecordDocs {
  private static final Pattern ANNOUNCEMENT = Pattern.compile("(?i)later releases (may )?add\\b");
  private static final List<Path> SOURCES = sourceFolders();

  private RecordDocs() {}

  /** Returns whether the Javadoc of a record says that later releases may add components. */
  static boolean announcesComponents(Class<?> type) {
    String source = sourceOf(type.getNestHost());
    String declaration = "(?m)^ *(\\w+ )*record " + type.getSimpleName() + "[(<]";
    Matcher found = Pattern.compile(declaration).matcher(source);
    if (!found.find()) {
      throw new IllegalStateException("the source of %s does not declare it".formatted(type));
    }
    String before = source.substring(0, found.start()).replaceAll("(?m)^ *@.*", "").strip();
    String javadoc = before.endsWith("*/") ? before.substring(before.lastIndexOf("/**")) : "";
    return ANNOUNCEMENT.matcher(javadoc.replaceAll("[\\s*]+", " ")).find();
  }

  private static String sourceOf(Class<?> topLevel) {
    Path file =
        SOURCES.stream()
            .map(it -> it.resolve(topLevel.getName().replace('.', '/') + ".java"))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow(
                () -> new IllegalStateException("no module has the source of " + topLevel));
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> sourceFolders() {
    try (Stream<Path> all = Files.walk(Path.of(".."), 2)) {
      return all.flatMap(it -> Stream.of(it.resolve("src/main/java"), it.resolve("src/test/java")))
          .filter(Files::isDirectory)
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
