package dev.mesh.cli.start;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A template with the folder that gets its files. No file contains the name of that folder. */
record NewProject(Template template, Path folder, SpringBoot boot) {
  NewProject {
    if (folder.toString().isBlank()) {
      throw CliException.wrongUsage("the folder's name is empty; give one like orders");
    }
    folder = folder.toAbsolutePath();
    if (template.usesMaven() && folder.toString().contains("%")) {
      throw CliException.wrongUsage(
          "Maven would misread '%s' as a URL; choose a path without a percent sign"
              .formatted(folder));
    }
    // A colon separates the entries of a class path, and those of the PATH that npm sets.
    if (template != Template.PYTHON && folder.toString().contains(":")) {
      throw CliException.wrongUsage(
          "Maven and npm cannot work in '%s'; choose a path without a colon".formatted(folder));
    }
  }

  NewProject(Template template, Path folder) {
    this(template, folder, SpringBoot.V3);
  }

  /** Writes the files. Writes none if a library is missing, or if one of the names is taken. */
  void write(Libraries libraries) {
    Map<String, byte[]> files = read(libraries);
    checkFree(files.keySet());
    try {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        Path path = folder.resolve(file.getKey());
        if (!Files.isDirectory(path.getParent())) { // some JDKs would refuse a link to a folder
          Files.createDirectories(path.getParent());
        }
        Files.write(path, file.getValue(), StandardOpenOption.CREATE_NEW);
        if (file.getKey().equals(Template.SCRIPT)) {
          path.toFile().setExecutable(true, false);
        }
      }
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot write the project into '%s': %s; choose another folder"
              .formatted(folder, Failures.describe(e)));
    }
  }

  /** Returns what the user does next, with {@code launcher} as the command {@code mesh}. */
  String instructions(String launcher) throws IOException {
    String steps = template.nextSteps().replace("    mesh ", "    " + quote(launcher) + " ");
    return "The project is ready. Go to its folder:\n\n    cd %s\n\n%s"
        .formatted(quote(folder.toString()), steps);
  }

  private Map<String, byte[]> read(Libraries libraries) {
    try {
      return template.files(libraries, boot);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot read the mesh's library: %s; unpack the whole package, or run in the source tree: mvn -DskipTests package"
              .formatted(Failures.describe(e)));
    }
  }

  private void checkFree(Set<String> paths) {
    if (Files.exists(folder, LinkOption.NOFOLLOW_LINKS) && !Files.isDirectory(folder)) {
      throw new CliException(
          ExitCode.FAILED, "'%s' is not a folder; choose another name".formatted(folder));
    }
    List<String> taken =
        paths.stream()
            .map(it -> it.split("/", 2)[0])
            .distinct()
            .filter(it -> Files.exists(folder.resolve(it), LinkOption.NOFOLLOW_LINKS))
            .toList();
    if (!taken.isEmpty()) {
      throw new CliException(
          ExitCode.FAILED,
          "'%s' already has %s; choose another folder".formatted(folder, String.join(", ", taken)));
    }
  }

  private static String quote(String path) {
    return path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
  }
}
