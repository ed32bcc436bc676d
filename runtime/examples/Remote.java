// A program that is not a peer. It needs only dev.mesh:mesh-client. With a running peer:
//   java -cp 'runtime/cli/target/lib/*' runtime/examples/Remote.java http://127.0.0.1:7070
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.RemoteMesh;
import java.time.Duration;

public class Remote {
  public static void main(String[] urls) {
    RemoteMesh mesh = RemoteMesh.at(urls);
    if (mesh.get("hashes", "hello").isEmpty()) {
      String task = mesh.submit("sha256", "hello".getBytes(UTF_8));
      mesh.put("hashes", "hello", mesh.awaitResult(task, Duration.ofMinutes(1)));
    }
    System.out.println(new String(mesh.get("hashes", "hello").orElseThrow(), UTF_8));
  }
}
