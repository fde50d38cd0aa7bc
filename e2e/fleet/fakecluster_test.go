package fleet

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// fakeCluster simulates an API server with its own certificate and credentials, and the CoreDNS pods behind its port forwarding. It rejects
// and records unsupported requests.
type fakeCluster struct {
	url, caCert string
	token       string
	api         client.WithWatch // stores the objects, and checks resource versions as an API server does
	reload      time.Duration    // from a change of the Corefile until the replicas read it
	writes      atomic.Int64     // mutating requests so far
	failOnce    atomic.Bool      // the next query of a client for a forwarded zone fails

	mu       sync.Mutex
	unknown  []string  // unsupported requests
	file     string    // the current Corefile
	changed  time.Time // when the Corefile last changed
	refuses  string    // unless empty, the replicas fail to load a Corefile that contains this text
	replicas map[string]*coreDNS

	upstreams []string // the addresses of the central DNS; nil: all
}

// fakeReplicas is the number of CoreDNS pods in a fakeCluster.
const fakeReplicas = 2

const clusterDNSAddress = "10.96.0.10"

// newFakeCluster starts a fake kubeadm cluster with two replicas of CoreDNS.
func newFakeCluster(t *testing.T, token string, reload time.Duration) *fakeCluster {
	t.Helper()
	c := &fakeCluster{token: token, reload: reload, file: kubeadmCorefile("cluster.local"), replicas: map[string]*coreDNS{}}
	dnsLabels := map[string]string{"k8s-app": "kube-dns"}
	objects := []client.Object{
		&corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kube-dns", Labels: dnsLabels},
			Spec: corev1.ServiceSpec{
				ClusterIP: clusterDNSAddress, ClusterIPs: []string{clusterDNSAddress}, Selector: dnsLabels,
				Ports: []corev1.ServicePort{
					{Name: "dns", Port: 53, Protocol: corev1.ProtocolUDP}, {Name: "dns-tcp", Port: 53, Protocol: corev1.ProtocolTCP},
				},
			},
		},
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns"}, Data: map[string]string{"Corefile": c.file}},
	}

	for i := range fakeReplicas {
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns-" + strconv.Itoa(i), UID: uuid.NewUUID(), Labels: dnsLabels},
			Spec: corev1.PodSpec{
				ServiceAccountName: "coredns",
				Containers: []corev1.Container{{
					Name: "coredns", Image: "registry.k8s.io/coredns/coredns:v1.12.1", Args: []string{"-conf", corefilePath},
					VolumeMounts: []corev1.VolumeMount{{Name: "config", MountPath: "/etc/coredns", ReadOnly: true}},
				}},
				Volumes: []corev1.Volume{{Name: "config", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
					LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"}, Items: []corev1.KeyToPath{{Key: "Corefile", Path: "Corefile"}},
				}}}},
			},
			Status: running("coredns", time.Now().Add(-time.Hour)),
		}
		objects = append(objects, pod)
		replica, err := startCoreDNS(c.file)
		if err != nil {
			t.Fatal(err)
		}
		c.replicas[pod.Name] = replica
	}

	coreScheme := runtime.NewScheme() // writes are slower with a larger scheme
	if err := corev1.AddToScheme(coreScheme); err != nil {
		t.Fatal(err)
	}
	c.api = fake.NewClientBuilder().WithScheme(coreScheme).WithObjects(objects...).Build()
	c.url, c.caCert = serveTLS(t, c.routes())
	return c
}

// running is the status of a pod whose container runs.
func running(container string, since time.Time) corev1.PodStatus {
	return corev1.PodStatus{
		Phase:      corev1.PodRunning,
		Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		ContainerStatuses: []corev1.ContainerStatus{{
			Name: container, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(since)}},
		}},
	}
}

// routes returns the handler of the API server.
func (c *fakeCluster) routes() http.Handler {
	const list = "/api/v1/namespaces/kube-system/{resource}"
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api", func(w http.ResponseWriter, r *http.Request) {
		reply(w, r, metav1.APIVersions{TypeMeta: metav1.TypeMeta{Kind: "APIVersions", APIVersion: "v1"}, Versions: []string{"v1"}}, nil)
	})
	mux.HandleFunc("GET /apis", func(w http.ResponseWriter, r *http.Request) {
		reply(w, r, metav1.APIGroupList{TypeMeta: metav1.TypeMeta{Kind: "APIGroupList", APIVersion: "v1"}}, nil)
	})
	mux.HandleFunc("GET /api/v1", c.resources)

	handlers := map[string]func(*http.Request, client.Object, client.ObjectList) (any, error){
		"GET " + list:                c.list,
		"POST " + list:               c.create,
		"GET " + list + "/{name}":    c.get,
		"PUT " + list + "/{name}":    c.update,
		"DELETE " + list + "/{name}": c.remove,
	}
	for pattern, handle := range handlers {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			object, objects := kindOf(r.PathValue("resource"))
			if object == nil || !supportedQuery(r.URL.Query()) {
				c.rejectUnknown(w, r)
				return
			}
			if r.Method != http.MethodGet {
				c.writes.Add(1)
			}
			object.SetNamespace("kube-system")
			object.SetName(r.PathValue("name"))
			answer, err := handle(r, object, objects)
			reply(w, r, answer, err)
		})
	}
	mux.HandleFunc("POST "+list+"/{name}/portforward", c.forward)
	mux.HandleFunc("/", c.rejectUnknown)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+c.token {
			reply(w, r, nil, apierrors.NewUnauthorized("these are the credentials of another cluster"))
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// supportedQuery reports whether the fake can handle or ignore all query parameters.
func supportedQuery(q url.Values) bool {
	for key := range q {
		if !slices.Contains([]string{"labelSelector", "limit", "fieldManager", "timeout"}, key) {
			return false
		}
	}
	return true
}

// rejectUnknown rejects a request and records it for checkRequests.
func (c *fakeCluster) rejectUnknown(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.unknown = append(c.unknown, r.Method+" "+r.URL.String())
	c.mu.Unlock()
	http.Error(w, "this cluster knows nothing of that", http.StatusNotImplemented)
}

func (c *fakeCluster) resources(w http.ResponseWriter, r *http.Request) {
	all := metav1.APIResourceList{TypeMeta: metav1.TypeMeta{Kind: "APIResourceList", APIVersion: "v1"}, GroupVersion: "v1"}
	for resource, kind := range map[string]string{"services": "Service", "pods": "Pod", "configmaps": "ConfigMap", "secrets": "Secret"} {
		all.APIResources = append(all.APIResources, metav1.APIResource{
			Name: resource, Kind: kind, Namespaced: true, Verbs: metav1.Verbs{"create", "delete", "get", "list", "update"},
		})
	}
	reply(w, r, all, nil)
}

func kindOf(resource string) (client.Object, client.ObjectList) {
	switch resource {
	case "services":
		return &corev1.Service{}, &corev1.ServiceList{}
	case "pods":
		return &corev1.Pod{}, &corev1.PodList{}
	case "configmaps":
		return &corev1.ConfigMap{}, &corev1.ConfigMapList{}
	case "secrets":
		return &corev1.Secret{}, &corev1.SecretList{}
	}
	return nil, nil
}

func (c *fakeCluster) list(r *http.Request, _ client.Object, list client.ObjectList) (any, error) {
	selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	return list, c.api.List(r.Context(), list, client.InNamespace("kube-system"), client.MatchingLabelsSelector{Selector: selector})
}

func (c *fakeCluster) get(r *http.Request, o client.Object, _ client.ObjectList) (any, error) {
	return o, c.api.Get(r.Context(), client.ObjectKeyFromObject(o), o)
}

// create also marks a new pod as running.
func (c *fakeCluster) create(r *http.Request, o client.Object, _ client.ObjectList) (any, error) {
	if err := decodeBody(r, o); err != nil {
		return nil, err
	}
	o.SetUID(uuid.NewUUID())
	o.SetCreationTimestamp(metav1.Now())
	if err := c.api.Create(r.Context(), o); err != nil {
		return nil, err
	}
	if pod, ok := o.(*corev1.Pod); ok {
		pod.Status = running(pod.Spec.Containers[0].Name, time.Now())
		return pod, c.api.Status().Update(r.Context(), pod)
	}
	return o, nil
}

// update also simulates the kubelet, which delivers the ConfigMap to the pods.
func (c *fakeCluster) update(r *http.Request, o client.Object, _ client.ObjectList) (any, error) {
	if err := decodeBody(r, o); err != nil {
		return nil, err
	}
	if err := c.api.Update(r.Context(), o); err != nil {
		return nil, err
	}
	if m, ok := o.(*corev1.ConfigMap); ok && m.Name == "coredns" {
		c.mu.Lock()
		defer c.mu.Unlock()
		if m.Data["Corefile"] != c.file {
			c.file = m.Data["Corefile"]
			c.changed = time.Now()
		}
	}
	return o, nil
}

// remove also simulates the garbage collector, which deletes the ConfigMaps that a pod owns.
func (c *fakeCluster) remove(r *http.Request, o client.Object, _ client.ObjectList) (any, error) {
	var options metav1.DeleteOptions
	if err := decodeBody(r, &options); err != nil {
		return nil, err
	}
	if err := c.api.Get(r.Context(), client.ObjectKeyFromObject(o), o); err != nil {
		return nil, err
	}
	if err := c.api.Delete(r.Context(), o, &client.DeleteOptions{Preconditions: options.Preconditions}); err != nil {
		return nil, err
	}

	var configMaps corev1.ConfigMapList
	if err := c.api.List(r.Context(), &configMaps); err != nil {
		return nil, err
	}
	for _, m := range configMaps.Items {
		if len(m.OwnerReferences) == 1 && m.OwnerReferences[0].UID == o.GetUID() {
			if err := c.api.Delete(r.Context(), &m); err != nil {
				return nil, err
			}
		}
	}
	return metav1.Status{TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusSuccess}, nil
}

// decodeBody decodes a JSON or protobuf request. An empty body leaves the object unchanged.
func decodeBody(r *http.Request, into runtime.Object) error {
	text, err := io.ReadAll(r.Body)
	if err != nil || len(text) == 0 {
		return err
	}
	if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(text, nil, into); err != nil {
		return apierrors.NewBadRequest(err.Error())
	}
	return nil
}

func reply(w http.ResponseWriter, r *http.Request, answer any, err error) {
	code := http.StatusOK
	if r.Method == http.MethodPost {
		code = http.StatusCreated
	}
	if o, ok := answer.(client.Object); ok && err == nil {
		err = setKindFromScheme(o)
	}
	if err != nil {
		var known apierrors.APIStatus
		status := apierrors.NewInternalError(err).Status()
		if errors.As(err, &known) {
			status = known.Status()
		}
		status.Kind, status.APIVersion = "Status", "v1"
		answer = status
		code = int(status.Code)
	}

	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(answer)
}

// setKindFromScheme sets apiVersion and kind from the object's Go type.
func setKindFromScheme(o client.Object) error {
	kinds, _, err := scheme.Scheme.ObjectKinds(o)
	if err != nil {
		return err
	}
	o.GetObjectKind().SetGroupVersionKind(kinds[0])
	return nil
}

// corefile returns the Corefile in the ConfigMap.
func (c *fakeCluster) corefile() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.file
}

// checkRequests returns an error if the cluster has received unsupported requests.
func (c *fakeCluster) checkRequests() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.unknown) > 0 {
		return fmt.Errorf("unsupported requests: %v", c.unknown)
	}
	return nil
}

// checkClean returns an error for unsupported requests and for leftover objects.
func (c *fakeCluster) checkClean(t *testing.T) error {
	t.Helper()
	if err := c.checkRequests(); err != nil {
		return err
	}
	var pods corev1.PodList
	var configMaps corev1.ConfigMapList
	var secrets corev1.SecretList
	err := errors.Join(c.api.List(t.Context(), &pods), c.api.List(t.Context(), &configMaps), c.api.List(t.Context(), &secrets))
	if err != nil {
		return err
	}
	hasOnlyCoreDNS := len(pods.Items) == fakeReplicas && len(configMaps.Items) == 1
	if !hasOnlyCoreDNS || len(secrets.Items) > 1 {
		return fmt.Errorf("%d pods, %d ConfigMaps, %d Secrets: want 2, 1, at most 1",
			len(pods.Items), len(configMaps.Items), len(secrets.Items))
	}
	return nil
}

// refuse makes the replicas fail to load any Corefile that contains the text. An empty text ends the failures.
func (c *fakeCluster) refuse(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refuses = text
}
