"""Renders the Helm chart, and runs its pods' commands on unpacked images."""
import json
import os
import shutil

import yaml
from harness import ROOT
from harness.broker import READY
from harness.conda import installed
from harness.processes import run
from system.machines import container

CHART = ROOT / "packaging/helm/moldau"


def helm(*arguments, check=True, kubeconfig=os.devnull):
    """The environment is dropped, because it may name a real cluster."""
    program = shutil.which("helm") or installed("helm", "kubernetes-helm")
    return run([program, *arguments], check=check, env={"KUBECONFIG": str(kubeconfig), "HOME": os.path.dirname(kubeconfig)})


def render_chart(folder, values, check=True):
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "values.json").write_text(json.dumps(values))
    return helm("template", "moldau", CHART, "--namespace", "space", "--values", folder / "values.json", check=check)


def rendered_objects(folder, values):
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(render_chart(folder, values).stdout) if item}


def command_of(pod):
    """A kubelet unescapes $$."""
    return [word.replace("$$", "$") for word in pod["containers"][0]["command"]]


def mount_volumes(machine, pod, objects, secrets):
    mounts = {mount["name"]: mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"]}
    secrets = secrets | {name: item["stringData"] for (kind, name), item in objects.items() if kind == "Secret"}
    for volume in pod["volumes"]:
        mount = mounts[volume["name"]]
        machine.path(mount).mkdir(parents=True, exist_ok=True)
        if "emptyDir" in volume:
            machine.path(mount).chmod(0o777)
            continue
        files = secrets[volume["secret"]["secretName"]] if "secret" in volume else objects["ConfigMap", "moldau"]["data"]
        for name, text in files.items():
            machine.write(f"{mount}/{name}", text, (volume.get("secret") or volume["configMap"])["defaultMode"])
            shutil.chown(machine.path(f"{mount}/{name}"), group=pod["securityContext"]["fsGroup"])


def start_pods(folder, network, values, secrets):
    """Gives each pod its volumes and variables, as a kubelet would. Pod n runs on worker-n in zone-n. Separate controllers come last."""
    objects = rendered_objects(folder, values)
    pods = {f"{name}-{n}": item["spec"]["template"]["spec"]
            for (kind, name), item in sorted(objects.items()) if kind == "StatefulSet" for n in range(item["spec"]["replicas"])}
    machines = [container(folder / str(n), network, n + 1, name) for n, name in enumerate(pods)]
    for n, machine in enumerate(machines):
        pod = pods[machine.hostname]
        machine.know_hosts({f"{other.hostname}.moldau-nodes.space.svc.cluster.local": network.address(other.node) for other in machines})
        mount_volumes(machine, pod, objects, secrets)
        fields = {"spec.nodeName": f"worker-{n}", "metadata.labels['topology.kubernetes.io/zone']": f"zone-{n}",
                  "status.hostIP": network.address(machine.node)}
        machine.environment |= {item["name"]: item.get("value") or fields[item["valueFrom"]["fieldRef"]["fieldPath"]]
                                for item in pod["containers"][0]["env"]}
    for name, node in {machine.hostname: machine.start(*command_of(pods[machine.hostname])) for machine in machines}.items():
        node.wait_for_line(" is ready" if "controller" in name else READY, 180)
    return machines
