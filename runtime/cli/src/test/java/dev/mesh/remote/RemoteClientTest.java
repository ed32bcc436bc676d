package dev.mesh.remote;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.RemoteMesh;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the client for programs outside the mesh against one real peer. */
@Tag("lane2")
class RemoteClientTest {
  @BeforeAll
  static void start(@TempDir Path folder) {
    RemoteFixture.node =
        TestNode.start(
            folder, "mesh.tasks.notify { hosts = [\"127.0.0.1\"], secret = only-for-this-test }");
    RemoteFixture.node
        .mesh()
        .session()
        .toCompletableFuture()
        .join(); // creates the group for sessions
    RemoteFixture.mesh = RemoteMesh.at(RemoteFixture.url());
  }

  @AfterAll
  static void stop() {
    RemoteFixture.node.close();
  }

  @Nested
  class Calls extends CallCases {}

  @Nested
  class Waits extends WaitCases {}

  @Nested
  class StaleReads extends StaleReadCases {}

  @Nested
  class RoundTrip extends RoundTripCases {}

  @Nested
  class Keys extends KeyCases {}

  @Nested
  class KeptRuns extends KeptRunCases {}

  @Nested
  class Interceptors extends InterceptorCases {}

  @Nested
  class Mailboxes extends MailboxCases {}

  @Nested
  class ReusedIds extends ReusedIdCases {}

  @Nested
  class Conversations extends ConversationCases {}

  @Nested
  class LargeValues extends LargeValueCases {}

  @Nested
  class Released extends ReleasedCases {}

  @Nested
  class SharedMemory extends MemoryCases {}

  @Nested
  class Worker extends WorkerCases {}

  @Nested
  class ManyKinds extends ManyKindsCases {}
}
