package charts_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// An invalid configuration fails the upgrade before the release is changed. helm and the webhook are real; the test only simulates the
// Job's pod.
func (s server) refusesAWrongConfiguration(t *testing.T) {
	program := stack.WebhookProgram(t)
	stopJobs := s.runJobs(program)
	defer stopJobs()

	run := func(verb string, more ...string) error {
		_, err := helm(t, append([]string{verb, "edge", chartDir(t, "webhook"), "--values", "testdata/webhook/least.yaml",
			"--namespace", namespace, "--kubeconfig", s.api.Kubeconfig, "--timeout", "1m"}, more...)...)
		return err
	}
	config := func() string {
		t.Helper()
		cm, err := s.client.CoreV1().ConfigMaps(namespace).Get(t.Context(), "edge-webhook", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return cm.Data["config.yaml"]
	}

	if err := run("install"); err != nil {
		t.Fatal(err)
	}
	before := config()
	wrong := []string{"--set", "config.views[0].name=Public View"}
	if err := run("upgrade", wrong...); err == nil || !strings.Contains(err.Error(), "pre-upgrade") {
		t.Errorf("%v: want the hook to fail the upgrade", err)
	}
	if after := config(); after != before {
		t.Errorf("the refused configuration is in place:\n%s", after)
	}
	if err := run("upgrade", append(wrong, "--set", "check.enabled=false")...); err != nil || config() == before {
		t.Errorf("%v: want no check where it is switched off", err)
	}
	if err := run("upgrade"); err != nil {
		t.Errorf("%v: want a valid configuration to be accepted after an invalid one", err)
	}

	// A new pod would not start with this key.
	secrets := s.client.CoreV1().Secrets(namespace)
	wrongKey := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "tsig"},
		StringData: map[string]string{"secret": "no base64"},
	}
	if _, err := secrets.Create(t.Context(), wrongKey, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := run("upgrade"); err == nil {
		t.Error("a wrong key is accepted")
	}
	job, err := s.client.BatchV1().Jobs(namespace).Get(t.Context(), "edge-webhook-check", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if output := job.Status.Conditions[0].Message; !strings.Contains(output, "secretFile") || !strings.Contains(output, "base64") {
		t.Errorf("the check of a wrong key says %s", output)
	}
	if err := secrets.Delete(t.Context(), "tsig", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
}

// Duplicate cluster names pass the schema, but corednsconfig rejects them, so nothing is installed.
func (s server) refusesAWrongLandscape(t *testing.T) {
	program, err := stack.Program(t.Context(), "corednsconfig")
	if err != nil {
		t.Fatal(err)
	}
	stopJobs := s.runJobs(program)
	defer stopJobs()
	for clusters, failingHook := range map[string]string{
		`[{"name":"a"},{"name":"a"}]`: "pre-install",
		`[{"name":"a"}]`:              "post-install", // a valid landscape is installed, and then its setup fails, because no etcd runs
	} {
		_, err := helm(t, "install", "edge", chartDir(t, "central-dns"),
			"--values", "testdata/central-dns/least.yaml", "--set-json", "landscape.clusters="+clusters,
			"--namespace", namespace, "--kubeconfig", s.api.Kubeconfig, "--timeout", "1m")
		if err == nil || !strings.Contains(err.Error(), failingHook) {
			t.Errorf("%s: %v, want %s to fail", clusters, err, failingHook)
		}
		_, err = s.client.AppsV1().Deployments(namespace).Get(t.Context(), "edge-central-dns", metav1.GetOptions{})
		installed := err == nil
		wantInstalled := failingHook == "post-install"
		if installed != wantInstalled {
			t.Errorf("%s: installed %v (%v)", clusters, installed, err)
		}
		if _, err := helm(t, "uninstall", "edge", "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig); err != nil {
			t.Error(err)
		}
	}
}

// runJobs simulates the Job controller and the kubelet until stop is called. Each Job's only container runs the program.
func (s server) runJobs(program string) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var ended sync.WaitGroup
	ended.Go(func() {
		for ctx.Err() == nil {
			s.completeJobs(ctx, program)
			time.Sleep(50 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		ended.Wait()
	}
}

func (s server) completeJobs(ctx context.Context, program string) {
	jobs, err := s.client.BatchV1().Jobs(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return // the caller tries again
	}
	for _, job := range jobs.Items {
		if len(job.Status.Conditions) > 0 { // the Job has ended
			continue
		}
		out, err := s.runJob(ctx, &job, program)
		s.Logf("Job %s: %v\n%s", job.Name, err, out)

		succeeded := err == nil
		setFinalStatus(&job, succeeded, out)
		if _, err := s.client.BatchV1().Jobs(namespace).UpdateStatus(ctx, &job, metav1.UpdateOptions{}); err != nil && ctx.Err() == nil {
			s.Error(err)
		}
	}
}

// setFinalStatus marks a Job as ended. Its output becomes the message of the conditions, where the tests read it.
func setFinalStatus(job *batchv1.Job, succeeded bool, output string) {
	now := metav1.Now()
	job.Status.StartTime = &now
	conditions := []batchv1.JobConditionType{batchv1.JobFailureTarget, batchv1.JobFailed}
	if succeeded {
		conditions = []batchv1.JobConditionType{batchv1.JobSuccessCriteriaMet, batchv1.JobComplete}
		job.Status.CompletionTime = &now
		job.Status.Succeeded = 1
	}
	for _, condition := range conditions {
		job.Status.Conditions = append(job.Status.Conditions,
			batchv1.JobCondition{Type: condition, Status: corev1.ConditionTrue, LastTransitionTime: now, Reason: "Ended", Message: output})
	}
}

// runJob runs the program with the arguments of the Job's container, on what it mounts.
func (s server) runJob(ctx context.Context, job *batchv1.Job, program string) (string, error) {
	pod := job.Spec.Template.Spec
	dir := s.TempDir()
	var paths []string // pairs of a mount path and its local directory
	for _, mount := range pod.Containers[0].VolumeMounts {
		paths = append(paths, mount.MountPath, filepath.Join(dir, mount.Name))
	}
	localPaths := strings.NewReplacer(paths...)

	for _, volume := range pod.Volumes {
		files, err := s.files(ctx, volume)
		if err != nil {
			return "", err
		}
		if err := os.Mkdir(filepath.Join(dir, volume.Name), 0o700); err != nil {
			return "", err
		}
		for name, text := range files {
			if err := os.WriteFile(filepath.Join(dir, volume.Name, name), []byte(localPaths.Replace(text)), 0o600); err != nil {
				return "", err
			}
		}
	}

	var args []string
	for _, a := range pod.Containers[0].Args {
		args = append(args, localPaths.Replace(a))
	}
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	return string(out), err
}

// files returns the files of a volume. A missing optional Secret has none.
func (s server) files(ctx context.Context, volume corev1.Volume) (map[string]string, error) {
	if volume.ConfigMap != nil {
		cm, err := s.client.CoreV1().ConfigMaps(namespace).Get(ctx, volume.ConfigMap.Name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		return cm.Data, nil
	}

	secret, err := s.client.CoreV1().Secrets(namespace).Get(ctx, volume.Secret.SecretName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) && volume.Secret.Optional != nil && *volume.Secret.Optional {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for name, content := range secret.Data {
		files[name] = string(content)
	}
	return files, nil
}
