import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;

/** An agent that answers each byte of the standard input with the bytes allocated so far. */
public final class Meter {
  public static void premain(String arguments) {
    Thread thread = new Thread(Meter::answer, "meter");
    thread.setDaemon(true);
    thread.start();
  }

  private static void answer() {
    try {
      while (System.in.read() >= 0) {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        System.out.println("allocated=" + threads.getTotalThreadAllocatedBytes() + ";");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
