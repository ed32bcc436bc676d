import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import org.junit.platform.commons.util.ExceptionUtils;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs classes of tests, and writes their outcomes to the file in RESULTS. */
record RunTests(PrintStream out) implements TestExecutionListener {
  public static void main(String[] files) throws IOException {
    var request =
        LauncherDiscoveryRequestBuilder.request()
            .filters(TagFilter.excludeTags("long"))
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.execution.timeout.default", "10 m");
    for (String file : files) {
      request.selectors(DiscoverySelectors.selectClass(file.replace("java/", "dev.mesh.")));
    }
    try (var out = new PrintStream(System.getenv("RESULTS"), StandardCharsets.UTF_8)) {
      LauncherFactory.create().execute(request.build(), new RunTests(out));
    }
    System.exit(0);
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    write(test, "skipped", reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Throwable error = result.getThrowable().orElse(null);
    if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
      write(test, "skipped", String.valueOf(error));
    } else if (error != null) {
      write(test, test.isTest() ? "failed" : "broken", ExceptionUtils.readStackTrace(error));
    } else if (test.isTest()) {
      write(test, "passed", "");
    }
  }

  private void write(TestIdentifier test, String status, String detail) {
    String name =
        test.getUniqueIdObject().getSegments().stream()
            .skip(1) // the engine
            .map(it -> it.getValue().replaceAll("^dev\\.mesh\\.|\\(.*", ""))
            .collect(Collectors.joining(" > ", "java/", ""));
    var line = JsonNodeFactory.instance.objectNode();
    out.println(line.put("name", name).put("status", status).put("detail", detail));
  }
}
