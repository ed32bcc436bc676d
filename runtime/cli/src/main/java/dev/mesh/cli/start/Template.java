package dev.mesh.cli.start;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.CliException;
import dev.mesh.client.Release;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A project that {@code mesh new} can write. Its files are resources below {@code mesh-new}. */
enum Template {
  JAVA,
  SPRING,
  SPRING_CLIENT,
  PEKKO,
  PYTHON,
  TYPESCRIPT;

  /** The only file that is executable. */
  static final String SCRIPT = "start";

  private static final String ROOT = "/mesh-new/";
  private static final String STARTER = "    <!-- @STARTER@ -->\n";
  private static final String README = "README.md";
  private static final List<String> MAVEN_FILES =
      List.of(
          "pom.xml",
          "src/main/java/orders/Main.java",
          "src/main/java/orders/Orders.java",
          "src/test/java/orders/OrdersTest.java");

  static Template named(String name) {
    for (Template template : values()) {
      if (template.text().equalsIgnoreCase(name)) {
        return template;
      }
    }
    throw CliException.wrongUsage(
        "there is no template '%s'; choose java, spring, spring-client, pekko, python or typescript"
            .formatted(name));
  }

  /** Returns the name on the command line. */
  String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean isSpring() {
    return this == SPRING || this == SPRING_CLIENT;
  }

  boolean usesMaven() {
    return sources().contains("pom.xml");
  }

  /** Returns the contents of all files, by their paths in the project. */
  Map<String, byte[]> files(Libraries libraries, SpringBoot boot) throws IOException {
    Map<String, byte[]> files =
        new TreeMap<>(
            switch (this) {
              case JAVA, SPRING, SPRING_CLIENT, PEKKO -> libraries.mavenRepository();
              case PYTHON -> libraries.python();
              case TYPESCRIPT -> libraries.typeScript();
            });
    for (String path : sources()) {
      files.put(path, boot.fillIn(read(path)).getBytes(UTF_8));
    }
    files.put(README, nextSteps().getBytes(UTF_8));
    files.put(".gitignore", resource("gitignore")); // Maven would leave out the name with the dot
    if (usesMaven()) {
      files.put(".mvn/jvm.config", resource("jvm.config"));
      files.put(SCRIPT, resource(SCRIPT));
    }
    return files;
  }

  String nextSteps() throws IOException {
    return read(README);
  }

  private List<String> sources() {
    return switch (this) {
      case JAVA -> MAVEN_FILES;
      case SPRING, SPRING_CLIENT -> mavenFilesAnd("src/main/resources/application.properties");
      case PEKKO ->
          mavenFilesAnd(
              "src/main/java/orders/Clerk.java",
              "src/main/java/orders/Order.java",
              "src/main/resources/application.conf",
              "src/main/resources/logback.xml",
              "src/test/java/orders/PartitionTest.java");
      case PYTHON -> List.of("orders.py", "test_orders.py");
      case TYPESCRIPT ->
          List.of(
              "package.json",
              "tsconfig.json",
              "src/main.ts",
              "src/orders.ts",
              "src/orders.test.ts");
    };
  }

  private static List<String> mavenFilesAnd(String... more) {
    return Stream.concat(MAVEN_FILES.stream(), Stream.of(more)).toList();
  }

  /** The template of the client starter has only the files that differ from those of the peer's. */
  private String read(String path) throws IOException {
    String own = text() + "/" + path;
    boolean isShared = this == SPRING_CLIENT && Template.class.getResource(ROOT + own) == null;
    String content = new String(resource(isShared ? SPRING.text() + "/" + path : own), UTF_8);
    return (content.contains(STARTER) ? content.replace(STARTER, read("starter.xml")) : content)
        .replace("@VERSION@", Release.version());
  }

  private static byte[] resource(String path) throws IOException {
    try (InputStream in = Template.class.getResourceAsStream(ROOT + path)) {
      return in.readAllBytes();
    }
  }
}
