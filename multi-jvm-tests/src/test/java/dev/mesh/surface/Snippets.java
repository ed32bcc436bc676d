package dev.mesh.surface;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.apiguardian.api.API;

/** Compiles examples, which see the stable API and the usual parts of the JDK without imports. */
final class Snippets {
  static final String IMPORTS =
      """
      import static java.nio.charset.StandardCharsets.UTF_8;
      import static org.junit.jupiter.api.Assertions.*;
      import com.fasterxml.jackson.core.type.TypeReference;
      import com.fasterxml.jackson.databind.DeserializationFeature;
      import java.io.IOException;
      import java.net.URI;
      import java.net.http.*;
      import java.net.http.HttpRequest.BodyPublishers;
      import java.net.http.HttpResponse.BodyHandlers;
      import java.nio.file.Path;
      import java.sql.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      import java.util.concurrent.atomic.*;
      import java.util.function.*;
      import javax.sql.DataSource;
      import org.apache.pekko.actor.typed.ActorSystem;
      import org.apache.pekko.persistence.query.*;
      """
          + importsOfTheApi();

  private static final String PROGRAM =
      """
      %s
      abstract class Examples {
        ActorSystem<Void> system;
        Mesh mesh;
        Workflows workflows;
        MeshException failure;
        Bank bank;
        Mailer mailer;
        interface Bank {
          String charge(String key, String item);
          void refund(String key);
        }
        interface Mailer {
          String send(String key, String address);
        }
        abstract static class Counter implements ReplicatedMachine {
          static Counter empty() { return null; }
        }
        %s
      }
      """;

  private Snippets() {}

  /** Compiles classes or statements, which see the fields of {@link #PROGRAM}. */
  static void assertCompile(List<String> examples, Path folder) throws IOException {
    StringBuilder members = new StringBuilder();
    for (int i = 0; i < examples.size(); i++) {
      String example = examples.get(i).strip();
      if (example.startsWith("class ")) {
        members.append(example);
      } else {
        members.append("void example%d() throws Exception {%n%s%n}%n".formatted(i, example));
      }
    }
    Path file = folder.resolve("Examples.java");
    assertFilesCompile(
        List.of(Files.writeString(file, PROGRAM.formatted(IMPORTS, members))), folder);
  }

  /** Writes the classes to {@code folder}. The use of a deprecated call is an error. */
  static void assertFilesCompile(List<Path> files, Path folder) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-proc:none",
                "-Xlint:deprecation",
                "-Werror",
                "-encoding",
                "UTF-8",
                "-d",
                folder.toString()));
    files.forEach(it -> arguments.add(it.toString()));
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int result =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, arguments.toArray(String[]::new));
    assertEquals(0, result, () -> errors.toString(StandardCharsets.UTF_8));
  }

  private static String importsOfTheApi() {
    return ApiTypes.promised().stream()
        .filter(type -> ApiTypes.status(type) == API.Status.STABLE)
        .filter(JavaClass::isTopLevelClass)
        .map(type -> "import " + type.getName() + ";\n")
        .collect(joining());
  }
}
