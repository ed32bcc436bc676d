package dev.mesh.testkit;

import dev.mesh.cli.client.Folders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Starts the mesh of a {@link MeshTest} before the test, and removes it afterwards. */
final class MeshExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
  @Override
  public void beforeEach(ExtensionContext context) {
    MeshCluster cluster = new MeshCluster(name(context), annotation(context));
    store(context).put(MeshCluster.class, cluster);
    cluster.peers().forEach(TestPeer::start);
    cluster.awaitHealthy();
    if (!annotation(context).configuration().isEmpty()) {
      cluster.awaitApplications();
    }
  }

  /** Returns the annotation of the test's method, or else the annotation of the nearest class. */
  private static MeshTest annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), MeshTest.class)
        .orElseGet(() -> annotation(context.getParent().orElseThrow()));
  }

  /** Returns the test's name, with the number of the invocation if the test runs several times. */
  private static String name(ExtensionContext context) {
    String id = context.getUniqueId();
    String invocation =
        id.contains("#") ? "-" + id.substring(id.lastIndexOf('#') + 1, id.length() - 1) : "";
    return context.getRequiredTestClass().getSimpleName()
        + "."
        + context.getRequiredTestMethod().getName()
        + invocation;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    Optional<MeshCluster> cluster =
        Optional.ofNullable(store(context).remove(MeshCluster.class, MeshCluster.class));
    try {
      cluster.flatMap(MeshCluster::startFailure).ifPresent(it -> warn(context, it));
    } finally {
      cluster.ifPresent(MeshCluster::destroy);
    }
    Path logs = PeerLogs.folderOf(name(context)).toAbsolutePath();
    if (Files.exists(logs)) {
      context
          .getExecutionException()
          .ifPresentOrElse(
              failure ->
                  failure.addSuppressed(new AssertionError("the logs of the peers are in " + logs)),
              () -> Folders.delete(logs));
    }
  }

  /** Reports a failed start, whatever the logging is set to, and keeps the test's outcome. */
  private static void warn(ExtensionContext context, String startFailure) {
    System.err.printf("WARNING: in the test %s, %s", name(context), startFailure);
    if (annotation(context).configuration().isEmpty()) {
      System.err.println(
          "If the application needs its settings, add configuration = \"application.conf\" to @MeshTest.");
    }
    context
        .getExecutionException()
        .filter(it -> !startFailure.equals(it.getMessage()))
        .ifPresent(it -> it.addSuppressed(new AssertionError(startFailure)));
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == MeshCluster.class
        && context.getTestMethod().isPresent();
  }

  @Override
  public MeshCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return store(context).get(MeshCluster.class, MeshCluster.class);
  }

  private static ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(MeshExtension.class));
  }
}
