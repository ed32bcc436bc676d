package dev.mesh.multijvm.deploy;

import static dev.mesh.multijvm.deploy.DeployFile.DOCKERFILE;

import dev.mesh.multijvm.support.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the Dockerfile builds, in a folder. It has this machine's JDK and user, so the base image
 * and the commands that make the user do not run.
 */
record Image(Path home, Path keys) {
  static Image build(Path folder) throws IOException, InterruptedException {
    Image image = new Image(Files.createDirectory(folder.resolve("mesh")), folder.resolve("keys"));
    Programs.unpackMesh(image.home);
    String commands = DOCKERFILE.find("^RUN (.*) \\\\$");
    Programs.shell(folder, image.exports() + "\n" + commands);
    Programs.shell(folder, image.exports() + "\n" + DeployFile.MANUAL.find("bin/(mesh keys .*)"));
    Files.move(folder.resolve("mesh-keys"), image.keys);
    return image;
  }

  /** Returns the shell command that sets the image's variables. */
  String exports() {
    return "export " + DOCKERFILE.find("^ENV (.*)").replace("/opt/mesh", home.toString());
  }

  /** Returns the entry point, followed by {@code arguments}. */
  static List<String> command(List<String> arguments) {
    List<String> entryPoint = DeployFile.words(DOCKERFILE.find("^ENTRYPOINT \\[(.*)]"));
    return Stream.concat(entryPoint.stream(), arguments.stream()).toList();
  }

  static List<String> defaultCommand() {
    return command(DeployFile.words(DOCKERFILE.find("^CMD \\[(.*)]")));
  }
}
