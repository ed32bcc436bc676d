package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.persistence.Failures;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.PatternSyntaxException;

/**
 * Finds the files of {@code mesh run --each}. The JDK turns a glob into a regular expression, which
 * may take hours for many stars and cannot be interrupted. So another thread searches, and the
 * caller gives up if one name takes too long.
 */
final class Glob extends SimpleFileVisitor<Path> {
  private static final String WILDCARDS = "*?[{";
  private static final Duration MATCH_TIMEOUT = Duration.ofSeconds(10);

  private final PathMatcher matcher;
  private final List<String> files = new ArrayList<>();
  private volatile Path matching; // null between two matches

  private Glob(String pattern) {
    this.matcher = FileSystems.getDefault().getPathMatcher("glob:" + pattern);
  }

  /**
   * Returns the matching files. The search starts in the folder that {@code glob} names before its
   * first wildcard.
   */
  static List<String> files(String glob) {
    return files(glob, MATCH_TIMEOUT);
  }

  static List<String> files(String glob, Duration matchTimeout) {
    int wildcard = 0;
    while (wildcard < glob.length() && WILDCARDS.indexOf(glob.charAt(wildcard)) < 0) {
      wildcard++;
    }
    String head = glob.substring(0, glob.lastIndexOf('/', Math.max(wildcard - 1, 0)) + 1);
    Path root = Path.of(head.isEmpty() ? "." : head).toAbsolutePath().normalize();
    String pattern =
        (root.toString().equals("/") ? "" : root) + "/" + glob.substring(head.length());
    try {
      return new Glob(pattern).search(root, glob, matchTimeout);
    } catch (PatternSyntaxException e) {
      throw CliException.wrongUsage(
          "--each '%.200s' is no glob like 'src/**.java': %s".formatted(glob, e.getDescription()));
    } catch (CompletionException e) {
      throw e.getCause() instanceof StackOverflowError
          ? tooComplex(glob)
          : CliException.wrongUsage(
              "--each '%s': cannot read %s: %s".formatted(glob, root, Failures.describe(e)));
    }
  }

  private List<String> search(Path root, String glob, Duration matchTimeout) {
    CompletableFuture<Void> walk = CompletableFuture.runAsync(() -> walk(root));
    while (!walk.isDone()) {
      Path before = matching;
      walk.copy().completeOnTimeout(null, matchTimeout.toMillis(), TimeUnit.MILLISECONDS).join();
      if (before != null && before.equals(matching)) {
        throw tooComplex(glob);
      }
    }
    walk.join();
    Collections.sort(files);
    return files;
  }

  private void walk(Path root) {
    try {
      Files.walkFileTree(root, this);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }

  private static CliException tooComplex(String glob) {
    return CliException.wrongUsage(
        "--each '%.200s' takes too long to match; use fewer wildcards".formatted(glob));
  }

  @Override
  public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
    matching = file;
    boolean matches = matcher.matches(file);
    matching = null;
    if (matches && Files.isRegularFile(file)) {
      files.add(file.toString());
    }
    return FileVisitResult.CONTINUE;
  }

  @Override
  public FileVisitResult visitFileFailed(Path file, IOException failure) {
    return FileVisitResult.CONTINUE; // a folder that this user may not read
  }
}
