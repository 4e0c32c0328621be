"""The example in a namespace of its own. Every kubectl command here uses a private copy of one context, with that namespace."""
import contextlib
import json
import os
import re
import secrets
import shlex
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATIENCE_SECONDS = 600
ROLL_OUT = "distribution/kubernetes/roll-out tickets"

# Writes the secret that cert-manager would maintain.
CERTIFICATE = """
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=tickets-ca -keyout ca.key -out ca.crt
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=tickets-node -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt \
  -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
  -addext 'subjectAltName=DNS:*.tickets-nodes.tickets.svc.cluster.local'
kubectl create secret generic tickets-nodes-tls --from-file=tls.crt --from-file=tls.key --from-file=ca.crt \
  --dry-run=client --output yaml >distribution/kubernetes/certificates.yaml
"""


def say(text):
    print(f"{time.strftime('%T')} {text}\n", end="", flush=True)


def in_background(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def guide_block(heading, index=0):
    """Returns a code block of the guide's section with this heading."""
    guide = (ROOT / "docs/kubernetes.md").read_text()
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^##|\Z)", guide, re.M | re.S)[1]
    return re.findall(r"^```\w+\n(.*?)^```", section, re.M | re.S)[index]


def is_ready(resource):
    conditions = resource["status"].get("conditions", [])
    return "deletionTimestamp" not in resource["metadata"] and any(c["type"] == "Ready" and c["status"] == "True" for c in conditions)


def is_unschedulable(pod):
    return any(condition.get("reason") == "Unschedulable" for condition in pod["status"].get("conditions", []))


def container_status(pod):
    return (pod["status"].get("containerStatuses") or [{"restartCount": 0, "state": {}}])[0]


class Deployment:
    """Runs the guide's commands in a folder with copies of the manifests, and watches the pods."""

    def __init__(self, options, logs):
        self.options, self.logs = options, logs
        self.namespace = "tickets-test-" + secrets.token_hex(4)
        self.folder = Path(tempfile.mkdtemp())
        self.processes, self.has_namespace = [], False
        self.pods, self.fewest_ready, self.start_cpu_seconds = {}, 0, []
        # The pods whose container has exited, although nobody had deleted the pod.
        self.crashed = {}

        kubeconfig = self.folder / "kubeconfig"
        view = ["kubectl", "config", "view", "--flatten", "--minify", "--context", options.context]
        kubeconfig.write_bytes(subprocess.check_output(view))
        self.environment = dict(os.environ, KUBECONFIG=str(kubeconfig), TIDEMARK_PASSWORD=secrets.token_hex(16), no_proxy="127.0.0.1")
        self.run("kubectl config set-context --current --namespace=tickets")
        shutil.copytree(ROOT / "distribution/kubernetes", self.folder / "distribution/kubernetes")
        (self.folder / "bin").symlink_to(ROOT / "bin")
        for manifest in self.folder.glob("distribution/kubernetes/*.yaml"):
            manifest.write_text(self.adapt(manifest.read_text()))

    def adapt(self, text):
        """Replaces the namespace, the images and the backup store, as a reader of the guide would."""
        text = re.sub(r"(?<=namespace[ =])tickets\b|(?<=\.)tickets(?=\.svc)", self.namespace, text)
        text = re.sub(r"\b(tickets:\d|tidemark:local)\b", lambda image: self.options.image_prefix + image[0], text)
        return text.replace("s3://shop-backups/tickets", f"{self.options.store}/{self.namespace}")

    def start(self, command, **streams):
        """Starts a shell command, which ends with this deployment at the latest."""
        process = subprocess.Popen(
            ["bash", "-eo", "pipefail", "-c", self.adapt(command)],
            cwd=self.folder, env=self.environment, text=True, start_new_session=True, **{"stdin": subprocess.DEVNULL, **streams})
        self.processes.append(process)
        return process

    @staticmethod
    def stop(process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def run(self, command, stdin=""):
        """Runs a shell command, which must succeed, and returns its output."""
        process = self.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        output, errors = process.communicate(self.adapt(stdin), timeout=PATIENCE_SECONDS)
        assert process.returncode == 0, f"'{command}' has failed: {output}{errors}"
        return output

    def get(self, resource):
        return json.loads(self.run(f"kubectl get {resource} --output json"))

    def create(self, manifest):
        self.run("kubectl create --filename -", json.dumps(manifest))

    def follow(self, heading, index=0):
        """Runs a block of the guide's commands."""
        self.follow_lines(guide_block(heading, index).splitlines())

    def follow_lines(self, lines):
        for line in lines:
            say(f"$ {line}")
            with self.port_forwarding("tickets-0") if "127.0.0.1" in line else contextlib.nullcontext():
                print(self.run(line), end="", flush=True)

    @contextlib.contextmanager
    def port_forwarding(self, pod):
        process = self.start(f"kubectl port-forward {pod} 8080 8558", stdout=subprocess.PIPE)
        assert any(":8558" in line for line in process.stdout), f"The ports 8080 and 8558 of {pod} cannot be forwarded."
        try:
            yield
        finally:
            self.stop(process)

    def create_namespace(self):
        """Follows the guide up to the command that starts the pods."""
        lines = guide_block("Deploy the example", 1).splitlines()
        first_apply = next(index for index, line in enumerate(lines) if line.startswith("kubectl apply"))
        self.follow_lines(lines[:1])
        self.has_namespace = True
        self.follow_lines(lines[1:first_apply])
        self.remaining_commands = lines[first_apply:]
        self.run(CERTIFICATE)
        self.run("kubectl wait --for=create serviceaccount/default")
        in_background(self.watch_pods)

    def start_pods(self, container, **pod):
        """Merges these fields into the manifest's container and pod, and follows the rest of the guide's commands."""
        template = {"spec": {"containers": [{"name": "tickets", **container}], **pod}}
        patch = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "tickets"}, "spec": {"template": template}}
        manifests = self.folder / "distribution/kubernetes"
        (manifests / "kustomization.yaml").write_text(json.dumps({"resources": ["tickets.yaml"], "patches": [{"patch": json.dumps(patch)}]}))
        (manifests / "tickets.yaml").write_text(self.run("kubectl kustomize distribution/kubernetes"))
        self.follow_lines(self.remaining_commands)

    def close(self):
        for process in list(self.processes):
            self.stop(process)
        if self.has_namespace:
            (self.logs / "events").write_text(self.run("kubectl get events --sort-by .lastTimestamp"))
            self.run("kubectl delete namespace tickets")
        shutil.rmtree(self.folder)

    def await_that(self, description, condition):
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            assert time.monotonic() < deadline, f"This has not happened within {PATIENCE_SECONDS} s: {description}"
            time.sleep(0.5)

    def await_pod(self, name, condition):
        self.await_that(f"{name} {condition.__name__}", lambda: (pod := self.pods.get(name)) and condition(pod))

    def uids(self, *names):
        return [self.get(f"pod/{name}")["metadata"]["uid"] for name in names]

    def host_of(self, name):
        return self.get(f"pod/{name}")["spec"]["nodeName"]

    def count_ready(self):
        return sum(is_ready(pod) for pod in list(self.pods.values()))

    def watch_pods(self):
        query = shlex.quote(f"/api/v1/namespaces/{self.namespace}/pods?labelSelector=app%3Dtickets&watch=1&timeoutSeconds=86400")
        phases, logged = {}, set()
        for line in self.start(f"kubectl get --raw {query}", stdout=subprocess.PIPE).stdout:
            event = json.loads(line)
            pod = event["object"]
            name, uid, container = pod["metadata"]["name"], pod["metadata"]["uid"], container_status(pod)
            self.pods[name] = pod
            if event["type"] == "DELETED":
                del self.pods[name]
            self.fewest_ready = min(self.fewest_ready, self.count_ready())

            is_deleted = "deletionTimestamp" in pod["metadata"]
            if container["restartCount"] > 0 or ("terminated" in container["state"] and not is_deleted):
                self.crashed[uid] = pod
            phase = "deleted" if is_deleted else "ready" if is_ready(pod) else next(iter(container["state"]), "pending")
            if phases.get(uid) != phase:
                phases[uid] = phase
                say(f"  {name} is {phase} {pod['spec'].get('nodeName', '')}")
            if phase in ("running", "ready") and (uid, container["restartCount"]) not in logged:
                logged.add((uid, container["restartCount"]))
                self.start(f"kubectl logs --follow {name} >>{shlex.quote(str(self.logs))}/{time.strftime('%H%M%S')}-{name}.log 2>&1")
            if phase == "ready" and uid not in logged and "command" not in pod["spec"]["containers"][0]:
                logged.add(uid)
                in_background(self.measure_start, name)

    def measure_start(self, name):
        """Records the CPU time of a JVM that has just become ready."""
        fields = self.run(f"kubectl exec {name} -- cat /proc/1/stat").split()
        self.start_cpu_seconds.append((int(fields[13]) + int(fields[14])) / 100)
