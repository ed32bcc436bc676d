package dev.mesh.multijvm.judge;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Json;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.stages.Kits;
import dev.mesh.multijvm.judge.world.Breach;
import dev.mesh.multijvm.judge.world.Log;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A shrunk program in a file. It is an expected failure for as long as its file has signs. */
public record Finding(String name, JsonNode json) {
  public static final List<Finding> ALL = read(Path.of("src/test/resources/judge"));

  private static List<Finding> read(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      List<Finding> all = new ArrayList<>();
      for (Path file : files.sorted().toList()) {
        all.add(new Finding(file.getFileName().toString(), Json.read(Files.readString(file))));
      }
      return List.copyOf(all);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the breaches of a play that no expected failure explains. */
  public static List<Breach> unexpectedIn(Log log) {
    return log.breaches().stream()
        .filter(breach -> ALL.stream().noneMatch(it -> it.explains(log, breach)))
        .toList();
  }

  Node program() {
    return Node.root(json.get("program"));
  }

  /**
   * Tells whether to play the program in a kit. Without branches, a wide one would take minutes.
   */
  boolean isFor(Dialect dialect) {
    return Kits.canPlay(program(), dialect) && (dialect.hasBranches() || !json.has("wide"));
  }

  /** Returns the dialects in whose kits the program shows its fault. */
  List<String> kits() {
    return Json.texts(json.path("kits"));
  }

  boolean explains(Log log, Breach breach) {
    String text = breach.sign() + ": " + breach.detail();
    Set<String> words = log.words();
    return Json.texts(json.path("signs")).stream().anyMatch(it -> text.matches("(?s)" + it + ".*"))
        && Json.texts(json.path("needs")).stream()
            .allMatch(need -> words.stream().anyMatch(it -> it.matches(need)));
  }
}
