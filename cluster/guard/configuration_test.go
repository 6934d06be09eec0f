package guard

import "testing"

func TestOnlyTwoPathsOfConfigurationAreAllowed(t *testing.T) {
	const configz = "/api/v1/nodes/ip-10-0-0-1.ec2.internal/proxy/configz"
	for _, path := range []string{"/flagz", configz} {
		if why := WhyHTTP("GET", path, ""); why != "" {
			t.Errorf("%s: %s", path, why)
		}
		for _, x := range [][3]string{{"POST", path, ""}, {"HEAD", path, ""}, {"GET", path, "a=b"}, {"GET", path + "/", ""}, {"GET", path + "/../exec", ""}, {"GET", path + "\n", ""}} {
			if WhyHTTP(x[0], x[1], x[2]) == "" {
				t.Errorf("%q is allowed", x)
			}
		}
	}
	for _, path := range []string{"/api/v1/nodes/a:9100/proxy/configz", "/api/v1/nodes/http:a:80/proxy/configz", "/api/v1/nodes/../proxy/configz", "/api/v1/nodes/a/proxy/pods",
		"/api/v1/nodes/a/proxy/run/x/configz", "/api/v1/namespaces/a/pods/b/proxy/configz"} {
		if WhyHTTP("GET", path, "") == "" {
			t.Errorf("%s is allowed", path)
		}
	}
}
