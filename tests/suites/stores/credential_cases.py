"""Who may read a store: the credentials that people have, each in the form in which they have it."""

from __future__ import annotations

import base64
import json
import urllib.parse
from collections.abc import Callable
from typing import Any

import servers
import stubs
from etcdlab import check
from service_cases import OPENSTACK, S3_SECRET, at, finds_all, known_as, look, write
from stubs import Answer, Asked

TOKEN = "hush.the-clusters.token"


def form(asked: Asked) -> dict[str, str]:
    return dict(urllib.parse.parse_qsl(asked.body.decode()))


def aws_variables(bench: Any) -> str:
    stubs.alone(bench)
    store = stubs.S3()
    with stubs.serve(store) as port:
        finds_all(look(bench, "s3://bucket", None, AWS_ACCESS_KEY_ID="AKIDSTUB", AWS_SECRET_ACCESS_KEY="hush-key", AWS_SESSION_TOKEN="hush-session",
                       AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}"))
    check(all(asked.headers["x-amz-security-token"] == "hush-session" for asked in store.asked), "without the session's token")
    return "a session's keys, and AWS_ENDPOINT_URL"


def aws_profile(bench: Any) -> str:
    stubs.alone(bench)
    store = stubs.S3()
    with stubs.serve(store) as port:
        write(bench, ".aws/credentials", "[default]\r\naws_access_key_id = WRONG\r\naws_secret_access_key = hush\r\n\r\n"
              "[rescue]\r\naws_access_key_id = AKIDRESCUE\r\naws_secret_access_key = hush-key\r\naws_session_token = hush-session\r\n")
        write(bench, ".aws/config", "# ours\n[profile rescue]\nregion = eu-north-1\nservices = lab\n"
              f"[services lab]\ns3 =\n  endpoint_url = http://127.0.0.1:{port}\n")
        finds_all(look(bench, "s3://bucket", None, AWS_PROFILE="rescue"))
        finds_all(look(bench, "s3://bucket", bench.path(".aws/credentials"), *at(port), AWS_PROFILE="rescue"))
    for asked in store.asked:
        check("Credential=AKIDRESCUE/" in asked.headers["authorization"] and asked.headers["x-amz-security-token"] == "hush-session", "another key")
    check("/eu-north-1/" in store.asked[0].headers["authorization"], "another region")
    return "the chosen one, with its service's endpoint"


def aws_role(bench: Any) -> str:
    store = stubs.S3()

    def amazon(asked: Asked) -> Answer:
        if asked.host.startswith("sts."):
            sent = form(asked)
            check(sent["WebIdentityToken"] == TOKEN and sent["RoleArn"] == "arn:aws:iam::1:role/backup", f"not what the role wants: {sent}")
            return Answer(body="<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASIAROLE</AccessKeyId>"
                          "<SecretAccessKey>hush-key</SecretAccessKey><SessionToken>hush-session</SessionToken></Credentials>"
                          "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")
        is_known = "Credential=ASIAROLE/" in asked.headers["authorization"] and asked.headers["x-amz-security-token"] == "hush-session"
        return store(asked) if is_known else stubs.refusal(403, "InvalidAccessKeyId")

    server, ca = known_as(bench, amazon, "sts.eu-central-1.amazonaws.com", "bucket.s3.eu-central-1.amazonaws.com")
    path, role = write(bench, "token", TOKEN + "\n"), "arn:aws:iam::1:role/backup"
    with server:
        finds_all(look(bench, "s3://bucket", None, "--store-ca", ca, AWS_ROLE_ARN=role, AWS_WEB_IDENTITY_TOKEN_FILE=path, AWS_REGION="eu-central-1"))
        finds_all(look(bench, "s3://bucket", {"roleARN": role, "tokenPath": path, "region": "eu-central-1"}, "--store-ca", ca))
        run = look(bench, "s3://bucket", {"roleARN": role, "tokenPath": bench.path("gone"), "region": "eu-central-1"}, "--store-ca", ca)
        check(run.code() == "not-found" and "/var/lib/kubelet/pods/" in run.printed, run.printed)
    return "by variables, and by etcdbrctl's secret"


def azure_workload_identity(bench: Any) -> str:
    store = stubs.Azure(lambda asked: asked.headers.get("authorization") == "Bearer hush-access")

    def azure(asked: Asked) -> Answer:
        if asked.host != "login.microsoftonline.com":
            return store(asked)
        sent = form(asked)
        is_known = asked.path == "/tenant/oauth2/v2.0/token" and sent["client_id"] == "client" and TOKEN == sent.get("client_assertion")
        return Answer(200, '{"access_token": "hush-access"}') if is_known else Answer(400, '{"error": "invalid_client"}')

    server, ca = known_as(bench, azure, "login.microsoftonline.com", "account.blob.core.windows.net")
    given = {"AZURE_CLIENT_ID": "client", "AZURE_TENANT_ID": "tenant", "AZURE_STORAGE_ACCOUNT": "account"}
    with server:
        finds_all(look(bench, "abs://bucket", None, "--store-ca", ca, **given, AZURE_FEDERATED_TOKEN_FILE=write(bench, "token", TOKEN)))
        run = look(bench, "abs://bucket", None, "--store-ca", ca, **given, AZURE_FEDERATED_TOKEN_FILE=write(bench, "old", "hush-old"))
        check(run.code() == "permission" and "invalid_client" in run.printed and "get a new one" in run.printed, run.printed)
    return "a token file, and a refusal when it is too old"


def azure_connection_string(bench: Any) -> str:
    stubs.alone(bench)
    with stubs.serve(stubs.Azure(lambda asked: asked.headers["authorization"].startswith("SharedKey account:"))) as port:
        finds_all(look(bench, "abs://bucket", None, AZURE_STORAGE_CONNECTION_STRING="DefaultEndpointsProtocol=http;AccountName=account;"
                       f"AccountKey={base64.b64encode(b'hush').decode()};BlobEndpoint=http://127.0.0.1:{port}"))
    return "as the portal shows it"


def google_workload_identity(bench: Any) -> str:
    def service(asked: Asked) -> Answer:
        if asked.host == "sts.googleapis.com":
            sent = form(asked)
            check(sent["subject_token"] == TOKEN and sent["audience"] == "//iam/pool", f"not what was agreed: {sent}")
            return Answer(body='{"access_token": "hush-federated"}')
        if asked.host == "iamcredentials.googleapis.com":
            check(asked.headers["authorization"] == "Bearer hush-federated", "somebody else")
            return Answer(body='{"accessToken": "hush-account"}')
        return stubs.google(asked, "hush-account")

    server, ca = known_as(bench, service, "sts.googleapis.com", "iamcredentials.googleapis.com", "storage.googleapis.com")
    config = {"type": "external_account", "audience": "//iam/pool", "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
              "token_url": "https://sts.googleapis.com/v1/token",
              "service_account_impersonation_url": "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/a@b:generateAccessToken"}
    path = write(bench, "token.json", json.dumps({"value": TOKEN}))
    source = {"file": path, "format": {"type": "json", "subject_token_field_name": "value"}}
    with server:
        finds_all(look(bench, "gs://bucket", None, "--store-ca", ca,
                       GOOGLE_APPLICATION_CREDENTIALS=write(bench, "config.json", json.dumps({**config, "credential_source": source}))))
        # As etcdbrctl has it mounted.
        write(bench, "mounted/credentialsConfig", json.dumps({**config, "credential_source": {"file": "/var/run/not/here"}}))
        write(bench, "mounted/token", TOKEN)
        finds_all(look(bench, "gs://bucket", bench.path("mounted"), "--store-ca", ca))
    return "a token file, and etcdbrctl's credentialsConfig"


def google_user(bench: Any) -> str:
    def service(asked: Asked) -> Answer:
        if asked.host == "oauth2.googleapis.com":
            return Answer(body='{"access_token": "hush-user"}') if form(asked)["refresh_token"] == "hush-refresh" else Answer(400)
        return stubs.google(asked, "hush-user")

    server, ca = known_as(bench, service, "oauth2.googleapis.com", "storage.googleapis.com")
    write(bench, ".config/gcloud/application_default_credentials.json",
          json.dumps({"type": "authorized_user", "client_id": "gcloud", "client_secret": "hush-client", "refresh_token": "hush-refresh"}))
    with server:
        finds_all(look(bench, "gs://bucket", None, "--store-ca", ca))
    return "who has run gcloud auth application-default login"


def openstack_clouds(bench: Any) -> str:
    stubs.alone(bench)
    store = stubs.Swift()
    with stubs.serve(store) as port:
        url = f"http://127.0.0.1:{port}/identity"
        write(bench, ".config/openstack/clouds.yaml", f"""clouds:
  other: {{auth: {{auth_url: "http://127.0.0.1:1"}}}}
  shoots:
    region_name: here
    auth_type: v3applicationcredential
    auth: {{auth_url: "{url}/v3", application_credential_id: the-id}}
""")
        write(bench, ".config/openstack/secure.yaml", "clouds: {shoots: {auth: {application_credential_secret: hush-secret}}}\n")
        finds_all(look(bench, "swift://bucket", None, OS_CLOUD="shoots"))
        check(store.logins.pop() == {"identity": {"methods": ["application_credential"], "application_credential": {
            "id": "the-id", "secret": "hush-secret"}}}, "another login")
        run = look(bench, "swift://bucket", None, OS_CLOUD="typo")
        check(run.code() == "no-store-secret" and "other, shoots" in run.printed, run.printed)
    return "clouds.yaml, and secure.yaml beside it"


def openstack_variables(bench: Any) -> str:
    """As openrc files of several ages set them."""
    stubs.alone(bench)
    store = stubs.Swift()
    with stubs.serve(store) as port:
        login = {"OS_AUTH_URL": f"http://127.0.0.1:{port}/identity/v3", "OS_USERNAME": "backup", "OS_PASSWORD": "hush-password"}
        for names, project, domain in (
                ({"OS_TENANT_NAME": "shoots", "OS_DOMAIN_NAME": "lab"}, {"name": "shoots", "domain": {"name": "lab"}}, {"name": "lab"}),
                ({"OS_PROJECT_ID": "7", "OS_USER_DOMAIN_ID": "d1"}, {"id": "7"}, {"id": "d1"}),
                ({"OS_PROJECT_NAME": "shoots", "OS_PROJECT_DOMAIN_ID": "d2"}, {"name": "shoots", "domain": {"id": "d2"}}, {"id": "default"})):
            finds_all(look(bench, "swift://bucket", None, **login, **names))
            sent = store.logins.pop()
            check(sent["scope"]["project"] == project and sent["identity"]["password"]["user"]["domain"] == domain, f"another login: {sent}")
        finds_all(look(bench, "swift://bucket", None, OS_AUTH_URL=login["OS_AUTH_URL"], OS_TOKEN=stubs.Swift.TOKEN))
        check(store.logins.pop() == stubs.Swift.TOKEN, "the token was not used")
    return "three kinds of names, and a token"


def refused_by_name(bench: Any) -> str:
    """What needs a browser, or a machine's metadata service, gets the command that makes of it what is taken. Nobody is asked."""
    stubs.alone(bench)
    write(bench, ".aws/config", "[profile sso]\nsso_session = ours\nregion = eu-central-1\n[profile role]\nrole_arn = a\nsource_profile = b\n"
          "[profile machine]\ncredential_source = Ec2InstanceMetadata\n[profile program]\ncredential_process = /bin/false\n")
    external = {"type": "external_account", "token_url": "https://sts.googleapis.com/v1/token", "credential_source": {"environment_id": "aws1"}}
    cases: list[tuple[str, dict[str, Any] | None, dict[str, str], str, str]] = [
        ("s3", None, {"AWS_PROFILE": "sso"}, "a browser login", "aws configure export-credentials"),
        ("s3", None, {"AWS_PROFILE": "machine"}, "metadata service", "aws configure export-credentials"),
        ("s3", None, {"AWS_PROFILE": "program"}, "an external credential program", "aws configure export-credentials"),
        ("s3", None, {"AWS_PROFILE": "role"}, "a role assumed through another profile", "aws configure export-credentials"),
        ("s3", None, {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:1/"}, "metadata service", "aws configure export-credentials"),
        ("s3", None, {}, "no credentials found", "aws configure export-credentials"),
        ("gs", external, {}, "metadata service", "gcloud auth print-access-token"),
        ("gs", None, {}, "no credentials found", "gcloud auth print-access-token"),
        ("abs", None, {"AZURE_STORAGE_ACCOUNT": "a"}, "no storageKey", "az storage container generate-sas"),
        ("swift", None, {"OS_AUTH_URL": "http://127.0.0.1:1/v3", "OS_AUTH_TYPE": "v3websso"}, "v3websso", "openstack token issue"),
        ("oss", None, {}, "no credentials found", "--store-secret")]
    for scheme, secret, environment, why, command in cases:
        run = look(bench, scheme + "://bucket", secret, **environment)
        check(run.code() == "no-store-secret" and why in run.printed and command in run.printed, f"{scheme} {environment}: {run.printed}")
    return "%d logins" % len(cases)


def one_secret_for_all(bench: Any) -> str:
    """The same secret in each form in which somebody may hold it, and as editors and shells save files."""
    stubs.alone(bench)
    with stubs.serve(stubs.S3()) as port:
        fields = {**S3_SECRET, "endpoint": f"http://127.0.0.1:{port}"}
        text = json.dumps(fields)
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "etcd-backup"}, "type": "Opaque",
                  "data": {name: base64.b64encode(value.encode()).decode() for name, value in fields.items()}}
        for name, value in fields.items():
            write(bench, "folder/" + name, f"\ufeff {value} \r\n")
        lines = "export AWS_ACCESS_KEY_ID=AKIDSTUB\nexport AWS_SECRET_ACCESS_KEY='hush-the-key-of-s3'\n" \
                f'export AWS_ENDPOINT_URL="{fields["endpoint"]}"\n'
        forms: dict[str, str | bytes] = {
            "plain.json": text,
            "windows.json": "\ufeff" + json.dumps(fields, indent=2).replace("\n", "\r\n") + "\r\n",
            "powershell.json": text.encode("utf-16"),
            "kubectl.json": json.dumps(secret, indent=4),
            "kubectl-list.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": [secret]}),
            "kubectl.yaml": "apiVersion: v1\ndata:\n" + "".join(f"  {name}: {value}\n" for name, value in secret["data"].items()) + "kind: Secret\n",
            "within.json": json.dumps({"kind": "Secret", "data": {"credentials.json": base64.b64encode(text.encode()).decode()}}),
            "exported.json": json.dumps({"Version": 1, "AccessKeyId": "AKIDSTUB", "SecretAccessKey": "hush-the-key-of-s3", "endpoint": fields["endpoint"]}),
            "variables": lines,
        }
        finds_all(look(bench, "s3://bucket", bench.path("folder")))
        for name, content in forms.items():
            run = look(bench, "s3://bucket", write(bench, name, content))
            check(run.status == 0, f"{name}: {run.printed}")
        broken = json.dumps({"kind": "Secret", "data": {"accessKeyID": "hush!"}})
        check(look(bench, "s3://bucket", write(bench, "broken.json", broken)).code() == "bad-store-secret", "no base64, but taken")
    return "a folder, and %d files" % len(forms)


def json_counts_alone(bench: Any) -> str:
    """Beside the JSON that etcdbrctl reads, a folder may still hold the fields of a former key."""
    stubs.alone(bench)
    store = stubs.S3()
    with stubs.serve(store) as port:
        write(bench, "folder/credentials.json", json.dumps(S3_SECRET))
        for name, value in {"accessKeyID": "OLD", "secretAccessKey": "hush-old", "sessionToken": "hush-old"}.items():
            write(bench, "folder/" + name, value)
        finds_all(look(bench, "s3://bucket", bench.path("folder"), *at(port)))
    for asked in store.asked:
        check("Credential=AKIDSTUB/" in asked.headers["authorization"] and "x-amz-security-token" not in asked.headers, "the old key was used")
    return "the JSON's key"


def endpoints_of_a_pod(bench: Any) -> str:
    """etcdbrctl's variables name the Secret, and the endpoint is somewhere else or has no scheme."""
    stubs.alone(bench)
    with stubs.serve(stubs.S3()) as port:
        address, secret = f"127.0.0.1:{port}", servers.secret(bench, "s3", S3_SECRET)
        finds_all(look(bench, "s3://bucket", None, AWS_APPLICATION_CREDENTIALS=secret, AWS_ENDPOINT_URL_S3="http://" + address))
        secret = servers.secret(bench, "ocs", {**S3_SECRET, "endpoint": address, "disableSSL": "true"})
        finds_all(look(bench, "s3://bucket", None, OPENSHIFT_APPLICATION_CREDENTIALS=secret, AWS_ENDPOINT_URL_S3="http://127.0.0.1:1"))
        finds_all(look(bench, "s3://bucket", None, ECS_ACCESS_KEY_ID="AKIDSTUB", ECS_SECRET_ACCESS_KEY="hush-key", ECS_ENDPOINT=address,
                       ECS_DISABLE_SSL="true"))
    with stubs.serve(lambda asked: stubs.google(asked, "hush-token")) as port:
        endpoint, key = f"http://127.0.0.1:{port}/storage/v1/", write(bench, "gcp/serviceaccount.json", '{"accessToken": "hush-token"}')
        finds_all(look(bench, "gs://bucket", None, GOOGLE_APPLICATION_CREDENTIALS=key, GOOGLE_STORAGE_API_ENDPOINT=endpoint))
        write(bench, "gcp/storageAPIEndpoint", endpoint + "\n")
        finds_all(look(bench, "gs://bucket", None, GOOGLE_APPLICATION_CREDENTIALS=key))
    return "S3, OCS, ECS and Google"


def no_secret_in_any_refusal(bench: Any) -> str:
    """A store that repeats what it was told, in each provider's words."""
    stubs.alone(bench)

    def echo(asked: Asked) -> Answer:
        told = json.dumps([asked.headers, asked.body.decode()]).replace("<", "")
        return Answer(403, f"<Error><Code>AccessDenied</Code><Message>{told}</Message></Error>")

    with stubs.serve(echo) as port:
        for scheme, secret in (("s3", S3_SECRET), ("gs", {"accessToken": "hush-token"}), ("abs", {"sasToken": "sig=hush"}),
                               ("swift", {**OPENSTACK, "authURL": f"http://127.0.0.1:{port}/v3"})):
            run = look(bench, scheme + "://bucket", secret, *at(port))
            check(run.code() == "permission", run.printed)
    return "four providers"


CASES: dict[str, Callable[[Any], str]] = {
    "aws-variables": aws_variables,
    "aws-profile": aws_profile,
    "aws-role": aws_role,
    "azure-workload-identity": azure_workload_identity,
    "azure-connection-string": azure_connection_string,
    "google-workload-identity": google_workload_identity,
    "google-user": google_user,
    "openstack-clouds": openstack_clouds,
    "openstack-variables": openstack_variables,
    "refused-by-name": refused_by_name,
    "one-secret-for-all": one_secret_for_all,
    "json-counts-alone": json_counts_alone,
    "endpoints-of-a-pod": endpoints_of_a_pod,
    "no-secret-in-any-refusal": no_secret_in_any_refusal,
}
