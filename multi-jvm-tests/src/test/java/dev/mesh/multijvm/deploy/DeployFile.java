package dev.mesh.multijvm.deploy;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The files that an operator deploys with. */
enum DeployFile {
  DOCKERFILE("config/deploy/Dockerfile"),
  COMPOSE("config/deploy/compose.yaml"),
  KUBERNETES("config/deploy/kubernetes.yaml"),
  SYSTEMD("config/deploy/mesh.service"),
  MANUAL("runtime/docs/operate/install.md");

  private final String path;

  DeployFile(String path) {
    this.path = path;
  }

  /** Returns the first group of each match. Fails if there is no match. */
  List<String> findAll(String regex) {
    try {
      String text = Files.readString(Path.of("..", path));
      List<String> found =
          Pattern.compile(regex, Pattern.MULTILINE)
              .matcher(text)
              .results()
              .map(it -> it.group(1))
              .toList();
      assertFalse(found.isEmpty(), path + " lacks " + regex);
      return found;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String find(String regex) {
    return findAll(regex).get(0);
  }

  /** Splits the inside of a list like {@code ["a", "b"]} or {@code [a, b]}. */
  static List<String> words(String list) {
    return List.of(list.replace("\"", "").split(", ", -1));
  }
}
