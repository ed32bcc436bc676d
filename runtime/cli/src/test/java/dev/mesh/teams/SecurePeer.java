package dev.mesh.teams;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.KeyFile;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.LoggerFactory;

/** A secure peer with several ledgers in the test's JVM, and the lines of its audit log. */
final class SecurePeer implements AutoCloseable {
  private static final String AUDIT = "dev.mesh.audit";
  private static final String WORK = "dev.mesh.audit.work";

  record Line(boolean isWork, String text) {
    JsonNode json() {
      return new User.Answer(200, text, "").json();
    }

    String field(String name) {
      return json().path(name).asText();
    }
  }

  /** The caller with the peer's key. */
  final User admin;

  /** A caller without a token. */
  final User stranger;

  private final TestNode node;
  private final BlockingQueue<Line> lines = new LinkedBlockingQueue<>();
  private final List<Runnable> undo = new ArrayList<>();

  SecurePeer(Path folder, String settings) {
    TestNode.command(0, "keys init --dir", folder.toString());
    Path key = folder.resolve("peer.pem");
    node =
        TestNode.start(
            folder.resolve("data"),
            """
            mesh.security.keys = %s
            mesh.replication.ledgers = 3
            mesh.tasks.notify { hosts = [localhost, "127.0.0.1"], secret = known-to-all-receivers }
            %s\
            """
                .formatted(User.quote(key.toString()), settings));
    node.mesh();
    admin = user(key);
    stranger = user(folder.resolve("ca.pem"));
    capture(AUDIT, Level.INFO);
    capture(WORK, Level.DEBUG);
  }

  private User user(Path keys) {
    HttpClient http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(KeyFile.read(keys).newContext())
            .build();
    return new User(http, node.node().url(), "", "", answer -> {});
  }

  private void capture(String loggerName, Level level) {
    Logger logger = (Logger) LoggerFactory.getLogger(loggerName);
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(new Line(loggerName.equals(WORK), event.getFormattedMessage()));
          }
        };
    Level oldLevel = logger.getLevel();
    boolean wasAdditive = logger.isAdditive();
    appender.setContext(logger.getLoggerContext());
    appender.start();
    logger.setLevel(level);
    logger.setAdditive(false);
    logger.addAppender(appender);
    undo.add(() -> {
      logger.detachAppender(appender);
      logger.setLevel(oldLevel);
      logger.setAdditive(wasAdditive);
    });
  }

  /** Makes a token with these further fields. */
  User token(String name, String fields) {
    JsonNode made = admin.post("/v1/tokens", "name: %s, %s".formatted(name, fields)).ok();
    return stranger.withToken(name, made.path("token").asText());
  }

  /** Returns the lines of the audit log since the last call. */
  List<Line> takeLines() {
    List<Line> taken = new ArrayList<>();
    lines.drainTo(taken);
    return taken;
  }

  @Override
  public void close() {
    undo.forEach(Runnable::run);
    node.node().abort();
  }
}
