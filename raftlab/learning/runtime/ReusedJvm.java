// Run a student's servers one after another in this JVM: java raftlab_launcher.ReusedJvm FOLDER MAIN_CLASS
//
// A zero byte on standard input ends a server. If the JVM is as good as new then, it writes a zero byte to standard
// output, and the next event starts a new server. Otherwise it exits. ReusableProcess in processes.py is the other end.
package raftlab_launcher;

import java.io.BufferedInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;

public class ReusedJvm {
    private static final int END = 0;
    private static final int RETURN_MS_MAX = 200; // from the end of a server's events to the end of its main method
    // What earlier servers have used counts against the limits of the process.
    private static final Duration USED_CPU_MAX = Duration.ofSeconds(3);
    private static final int OPEN_FILES_MAX = 12; // about half of them are the JVM's own

    private static final InputStream INPUT = System.in;
    private static final PrintStream OUTPUT = System.out;
    private static final PrintStream ERRORS = System.err;
    private static final ThreadGroup ALL_THREADS = Thread.currentThread().getThreadGroup().getParent();
    // The template refuses other threads in its group, so this thread must be outside it.
    private static final ThreadGroup SERVER_THREADS = new ThreadGroup("main");

    public static void main(String[] arguments) throws Throwable {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> report(failure));
        int threads = ALL_THREADS.activeCount();

        while (serve(Path.of(arguments[0]), arguments[1])) {
            boolean hasLeftovers = ALL_THREADS.activeCount() > threads || hasManyOpenFiles();
            if (hasLeftovers || !flush(OUTPUT) || !flush(ERRORS) || usedCpu().compareTo(USED_CPU_MAX) >= 0) {
                Runtime.getRuntime().halt(0);
            }
            OUTPUT.write(END);
            OUTPUT.flush();
            awaitEvent(); // what a server prints at its start must not be discarded with the last one's output
        }
    }

    private static void awaitEvent() throws IOException {
        INPUT.mark(1);
        INPUT.read();
        INPUT.reset();
    }

    /** Run one server. Returns false if its main method has returned before the end of its events. */
    private static boolean serve(Path folder, String mainClass) throws Throwable {
        CountDownLatch ending = new CountDownLatch(1);
        Events events = new Events(ending);
        System.setIn(new BufferedInputStream(events));
        System.setOut(OUTPUT);
        System.setErr(ERRORS);

        Server server = new Server(new Classes(folder), mainClass, ending);
        server.start();
        ending.await();
        server.join(RETURN_MS_MAX); // if it keeps running, it is a leftover thread
        if (server.failure != null) {
            throw server.failure;
        }
        return events.hasEnded;
    }

    /** Returns false if the server has closed the stream, which only a write reveals. */
    private static boolean flush(PrintStream stream) {
        stream.print("");
        return !stream.checkError();
    }

    private static boolean hasManyOpenFiles() {
        String[] files = new File("/dev/fd").list();
        return files == null || files.length > OPEN_FILES_MAX;
    }

    private static Duration usedCpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(USED_CPU_MAX);
    }

    /** Print an exception as `java MAIN_CLASS` would, without this launcher's frames and class loader. */
    private static void report(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            StackTraceElement[] frames = cause.getStackTrace();
            int count = frames.length;
            while (count > 0 && !isStudents(frames[count - 1])) {
                count--;
            }
            cause.setStackTrace(Arrays.copyOf(frames, count));
        }
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        String text = trace.toString().replaceAll("raftlab_launcher\\S+ @\\w+", "'app'");
        System.err.print("Exception in thread \"main\" " + text);
    }

    private static boolean isStudents(StackTraceElement frame) {
        return frame.getModuleName() == null && !frame.getClassName().startsWith("raftlab_launcher.");
    }

    /** A server's main thread. Its thread-local variables end with it. */
    private static class Server extends Thread {
        private final String mainClass;
        private final CountDownLatch ending;
        volatile Throwable failure;

        Server(ClassLoader classes, String mainClass, CountDownLatch ending) {
            super(SERVER_THREADS, "main");
            setContextClassLoader(classes);
            this.mainClass = mainClass;
            this.ending = ending;
        }

        @Override
        public void run() {
            try {
                Method main = getContextClassLoader().loadClass(mainClass).getMethod("main", String[].class);
                main.setAccessible(true); // its class need not be public
                MethodHandles.lookup().unreflect(main).invokeExact(new String[0]);
            } catch (Throwable thrown) {
                failure = thrown;
            }
            ending.countDown();
        }
    }

    /** A server's own copy of the student's classes, and thus of their static fields. */
    private static class Classes extends ClassLoader {
        private final Path folder;

        Classes(Path folder) {
            super(getPlatformClassLoader());
            this.folder = folder;
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            try {
                byte[] code = Files.readAllBytes(folder.resolve(name.replace('.', '/') + ".class"));
                return defineClass(name, code, 0, code.length);
            } catch (IOException error) {
                throw new ClassNotFoundException(name);
            }
        }
    }

    /** Standard input up to the zero byte. Nothing follows that byte until this JVM has responded to it. */
    private static class Events extends InputStream {
        private final CountDownLatch ending;
        volatile boolean hasEnded;

        Events(CountDownLatch ending) {
            this.ending = ending;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = hasEnded ? -1 : INPUT.read(buffer, offset, length);
            if (count > 0 && buffer[offset + count - 1] == END) {
                hasEnded = true;
                ending.countDown();
                return -1;
            }
            return count;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int available() throws IOException {
            return INPUT.available();
        }
    }
}
