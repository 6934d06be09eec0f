import java.util.logging.Level;
import java.util.logging.Logger;

// Logs three exceptions in each round, and dies of one.
public class Orders {
    static void fail(int order) {
        try (AutoCloseable cart = () -> { throw new java.io.IOException("cart not closed"); }) {
            Integer.parseInt("twelve");
        } catch (Exception cause) {
            throw new IllegalStateException("order " + order + " is locked\nby another session", cause);
        }
    }

    public static void main(String[] args) throws Exception {
        for (int order = 0; order < Integer.parseInt(args[0]); order++) {
            System.err.println(java.time.Instant.now() + " INFO heartbeat");
            try {
                fail(order);
            } catch (Exception e) {
                Logger.getLogger("shop").log(Level.SEVERE, "order failed", e);
                System.err.println(java.time.Instant.now() + " ERROR [main] order failed");
                e.printStackTrace();
                e.printStackTrace();
            }
            Thread.sleep(20);
        }
        fail(-1);
    }
}
