"""The users of the ticket service, who create a light load, and remember what the service has acknowledged."""
import collections
import concurrent.futures
import contextlib
import itertools
import shlex
import subprocess
import threading
import time

from deployment import ROOT, in_background

REQUESTS_PER_SECOND = 4
PURCHASE, RESERVATION = "PUT", "POST"
WITNESSES = 7

Response = collections.namedtuple("Response", "method path status body seconds ended_at")


class Users:
    """Sends requests through Relay.java, which runs in the pod "users", and collects the reports of Witness.java."""

    VOLUME = {"name": "witness", "configMap": {"name": "witness"}}
    MOUNT = {"name": "witness", "mountPath": "/witness"}

    def __init__(self, deployment):
        self.deployment = deployment
        self.ids, self.seats, self.pending, self.lock = itertools.count(), itertools.count(), {}, threading.Lock()
        self.responses, self.purchases = [], []
        # For each witness and incarnation, the times of its first and last report. For each witness, the number of its reports.
        self.lifetimes, self.report_counts = collections.defaultdict(dict), collections.Counter()

        root = shlex.quote(str(ROOT))
        deployment.run(f"""javac --release 25 -proc:none -d witness -cp {root}/'examples/kubernetes/target/lib/*' {root}/verification/kubernetes/*.java
            jar --create --file witness.jar -C witness .
            kubectl create configmap witness --from-file witness.jar""")
        container = {
            "name": "users", "image": "tickets:1", "command": ["sh", "-c", "sleep 86400"], "volumeMounts": [self.MOUNT],
            "resources": {"requests": {"cpu": "500m"}},
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
        deployment.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "users"}, "spec": {
            "containers": [container], "volumes": [self.VOLUME], "terminationGracePeriodSeconds": 0,
            "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}}})
        deployment.run("kubectl wait --for=condition=Ready pod/users --timeout=5m")
        self.relay_ip = deployment.get("pod/users")["status"]["podIP"]

    def witness_variables(self, settings):
        """Returns the variables that add the witnesses and these settings to a pod, whose image and JVM options stay as they are."""
        return [
            {"name": "CLASSPATH", "value": "/app/tickets.jar:/witness/witness.jar"},
            {"name": "JAVA_TOOL_OPTIONS", "value": " ".join(f"-D{it}" for it in ["akka.extensions.0=Witness", *settings])},
            {"name": "RELAY_IP", "value": self.relay_ip}]

    def connect(self):
        command = "kubectl exec --stdin users -- java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx64m -cp /witness/witness.jar Relay"
        self.relay = self.deployment.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        in_background(self.read_relay)
        self.await_connection()

    def await_connection(self):
        """Waits until the service knows a ready pod, which is a moment after Kubernetes does."""
        self.deployment.await_that("a response from the service", lambda: self.send("GET", "/").status != "failed")

    def read_relay(self):
        for line in self.relay.stdout:
            kind, *words = line.rstrip("\n").split(" ", 2)
            if kind == "witness":
                incarnation, millis = words[1].split()
                with self.lock:
                    times = [*self.lifetimes[words[0]].get(incarnation, []), int(millis)]
                    self.lifetimes[words[0]][incarnation] = [min(times), max(times)]
                    self.report_counts[words[0]] += 1
            else:
                self.pending.pop(kind).set_result(words)

    def send(self, method, path):
        response, began_at = concurrent.futures.Future(), time.monotonic()
        with self.lock:
            request_id = str(next(self.ids))
            self.pending[request_id] = response
            print(request_id, method, path, file=self.relay.stdin, flush=True)
        status, body = response.result(timeout=120)
        return Response(method, path, status, body, time.monotonic() - began_at, time.monotonic())

    def take_seat(self, number):
        """Buys or reserves a new seat. A reservation needs a state machine, and a purchase also needs an entity."""
        method = PURCHASE if number % 2 == 0 else RESERVATION
        self.responses.append(self.send(method, f"/customer{number % 23}/show{number % 7}/{number // 7}"))

    @contextlib.contextmanager
    def load(self):
        """Takes seats while the block runs, and leaves the results in "responses". Nobody repeats a request."""
        self.responses, requests, is_over = [], [], threading.Event()

        def send_requests():
            while not is_over.wait(1 / REQUESTS_PER_SECOND):
                requests.append(in_background(self.take_seat, next(self.seats)))

        sender = in_background(send_requests)
        try:
            yield
        finally:
            is_over.set()
        sender.join()
        for request in requests:
            request.join()
        assert len(self.responses) == len(requests), "The pod 'users' has stopped relaying requests."
        self.purchases += self.acknowledged(PURCHASE)

    def acknowledged(self, method):
        return [response for response in self.responses if response.method == method and response.status == "200"]

    def await_service(self):
        """Waits for ten more purchases, and for a sign of life from each witness."""
        purchases = len(self.acknowledged(PURCHASE))
        self.deployment.await_that("ten purchases", lambda: len(self.acknowledged(PURCHASE)) >= purchases + 10)
        self.await_witnesses()

    def await_witnesses(self):
        reports = self.report_counts.copy()
        self.deployment.await_that("a report from each witness", lambda: len(self.report_counts.copy() - reports) == WITNESSES)

    def summary(self):
        slowest = [max(response.seconds for response in self.acknowledged(method)) for method in (RESERVATION, PURCHASE)]
        ends = sorted(response.ended_at for response in self.acknowledged(PURCHASE))
        pause = max(later - earlier for earlier, later in zip(ends, ends[1:]))
        return (f"{len(self.failures())} of {len(self.responses)} requests failed, slowest reservation {slowest[0]:.1f} s, "
                f"slowest purchase {slowest[1]:.1f} s, longest time without a purchase {pause:.1f} s")

    def failures(self):
        return [response for response in self.responses if response.status != "200"]

    def assert_nothing_is_lost(self, acknowledged):
        """Checks that nobody else can take these seats, and that each buyer has the ticket exactly once."""
        seats = [(response.method, *response.path[1:].split("/", 1)) for response in acknowledged]
        customers = sorted({customer for _, customer, _ in seats})
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            tickets = dict(zip(customers, pool.map(lambda customer: self.send("GET", f"/{customer}"), customers)))
            thefts = list(pool.map(lambda seat: self.send(RESERVATION, f"/thief/{seat[2]}"), seats))
        for (method, customer, seat), theft in zip(seats, thefts):
            assert theft.status == "409", f"The seat {seat} of {customer} is not taken: {theft}"
            count = tickets[customer].body.strip("[]").split(", ").count(seat)
            assert method == RESERVATION or count == 1, f"{customer} has the ticket {seat} {count} times: {tickets[customer]}"

    def assert_nothing_ran_twice(self):
        with self.lock:
            for name, incarnations in self.lifetimes.items():
                by_start = sorted(incarnations.items(), key=lambda incarnation: incarnation[1])
                for earlier, later in zip(by_start, by_start[1:]):
                    assert earlier[1][1] <= later[1][0], f"The witness {name} ran twice at a time: {earlier} and {later}"
