package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.RawText;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * The files of {@code mesh run --each}, as {@link RawText}. The search starts in the folder that
 * the glob names before its first wildcard. Like a shell, it follows links to folders, but not for
 * {@code **}, where a link could lead in a circle or out of the tree.
 */
final class Glob {
  private static final String WILDCARDS = "*?[{\\";

  private final Consumer<String> warn;
  private final List<String> names = new ArrayList<>(); // without the root, to save memory
  private String root = "";

  private Glob(Consumer<String> warn) {
    this.warn = warn;
  }

  /**
   * Finds the files. If none matches, then brackets and the like may be part of a name, as in
   * {@code "$PWD/*.txt"}, so the longest beginning of the glob that exists is taken as it is.
   *
   * @param warn is told of folders that cannot be read
   * @throws CliException if the glob is malformed or matches no file
   */
  static Glob find(String glob, Consumer<String> warn) {
    int wildcard = 0;
    while (wildcard < glob.length() && WILDCARDS.indexOf(glob.charAt(wildcard)) < 0) {
      wildcard++;
    }
    int head = glob.lastIndexOf('/', wildcard) + 1;
    Glob found = new Glob(warn);
    String problem = found.search(glob.substring(0, head), glob.substring(head));
    int existing = glob.lastIndexOf('/') + 1;
    while (existing > head && !Files.isDirectory(RawText.path(glob.substring(0, existing)))) {
      existing = glob.lastIndexOf('/', existing - 2) + 1;
    }
    if (found.names.isEmpty() && existing > head) {
      problem = found.search(glob.substring(0, existing), glob.substring(existing));
    }
    if (found.names.isEmpty() && Files.isRegularFile(RawText.path(glob))) {
      found.root = rootName(glob.substring(0, existing));
      found.names.add(glob.substring(existing));
    }
    if (found.names.isEmpty()) {
      throw CliException.wrongUsage("--each '%.200s' %s".formatted(glob, problem));
    }
    return found;
  }

  /** Returns the absolute paths, in their order. */
  Stream<String> files() {
    return names.stream().map(name -> root + name);
  }

  /** Searches a folder, and returns what to tell the user if there is no file. */
  private String search(String folder, String glob) {
    try {
      GlobPattern pattern = new GlobPattern(glob);
      root = rootName(folder);
      if (Files.isDirectory(RawText.path(root))) {
        walk(RawText.path(root), "", pattern);
      }
      Collections.sort(names);
      return "matches no file";
    } catch (PatternSyntaxException e) {
      return "is no glob like 'src/**.java': " + e.getDescription();
    } catch (GlobPattern.TooComplex | StackOverflowError e) {
      throw CliException.wrongUsage(
          "--each '%.200s' takes too long to match; use fewer wildcards".formatted(folder + glob));
    }
  }

  /** Returns the absolute name of a folder, with a slash at its end. */
  private static String rootName(String folder) {
    Path path = RawText.path(folder);
    try {
      path = Files.isSameFile(path, path.normalize()) ? path.normalize() : path;
    } catch (IOException e) {
      // The name keeps its "..", which follows a link or a folder that does not exist.
    }
    String name = RawText.of(path);
    return name.endsWith("/") ? name : name + "/";
  }

  private void walk(Path folder, String prefix, GlobPattern pattern) {
    List<String> folders = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
      for (Path entry : entries) {
        String name = prefix + Template.fileName(RawText.of(entry));
        if (pattern.matches(name) && Files.isRegularFile(entry)) {
          names.add(name);
        } else if (pattern.canMatchBelow(name)
            && Files.isDirectory(entry)
            && (pattern.isAboveDoubleStar(name) || !Files.isSymbolicLink(entry))) {
          folders.add(name + "/");
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      warn.accept("--each leaves out '%s': %s".formatted(root + prefix, Failures.describe(e)));
    }
    folders.forEach(name -> walk(RawText.path(root + name), name, pattern));
  }
}
